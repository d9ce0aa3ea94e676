using ActorBroker.Metadata;

namespace Simulation;

/// <summary>
/// Deletes the client's topic and undeletes it while faults happen. Its id stays, so <see cref="Checks"/> demands every acknowledged
/// record from each later leader.
/// </summary>
public sealed class SimUndeletion(World world)
{
    /// <summary>Gets how often the topic has returned.</summary>
    public int Count { get; private set; }

    public void Begin()
    {
        if (world.Shape.DeletesTopic)
        {
            world.At(2_500, Step);
        }
    }

    private void Step()
    {
        var node = world.Nodes[world.Random.Next(world.Nodes.Length)];
        if (node.IsUp && node.Image.IsDeleted(Client.TopicId))
        {
            node.AskController(
                new UndeleteTopic(Client.TopicId, Client.TopicName), reply => Count += reply is VerdictReply { Verdict.IsOk: true }
                    ? 1 : 0);
        }
        else if (node.IsUp && world.Faults.IsActive && world.Chance(0.4))
        {
            node.AskController(new DeleteTopics([new(Client.TopicName, default)]) { Window = new(world.Now, long.MaxValue) }, static _ =>
                { });
        }

        world.At(world.Between(100, 1_500), Step);
    }
}
