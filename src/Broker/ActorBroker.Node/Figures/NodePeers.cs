using System.Text.Json;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using Akka.Actor;

namespace ActorBroker.Node.Figures;

/// <summary>Asks nodes what they know, this one without a message. Any thread.</summary>
/// <param name="answer">Answers for this node.</param>
internal sealed class NodePeers(
    ActorSystem system, NodeId self, Func<IEnumerable<NodeId>> others, Func<NodeId, Address?> addressOf,
    Func<NodeQuestion, Task<NodeAnswer>> answer)
{
    /// <summary>Gets the name of the actor that responds, which is the same on all nodes.</summary>
    public string ActorName { get; init; } = "figures";

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Answers other nodes.</summary>
    public Props Service => ActorProps.Of(() => new ServiceActor(answer));

    /// <summary>Asks all nodes that are alive; those that do not answer in time are left out.</summary>
    public async Task<IReadOnlyList<NodeAnswer>> AskAllAsync(NodeQuestion question)
    {
        var nodes = others().Append(self).Distinct();
        var answers = await Task.WhenAll(nodes.Select(node => AskAsync(node, question))).ConfigureAwait(false);
        return [.. answers.OfType<NodeAnswer>()];
    }

    /// <returns>Null when the node does not answer in time.</returns>
    public async Task<NodeAnswer?> AskAsync(NodeId node, NodeQuestion question)
    {
        if (node == self)
        {
            return await answer(question).ConfigureAwait(false);
        }

        if (addressOf(node) is not { } address)
        {
            return null;
        }

        var collected = new TaskCompletionSource<NodeAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var collector = system.ActorOf(ActorProps.Of(() => new CollectorActor(collected)));
        try
        {
            system.ActorSelection(new RootActorPath(address) / "user" / "node" / ActorName).Tell(new AskNode(question), collector);
            return await collected.Task.WaitAsync(Timeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or JsonException or InvalidDataException)
        {
            return null;
        }
        finally
        {
            system.Stop(collector);
        }
    }

    /// <summary>Answers other nodes. Supervision: it keeps nothing; who is not answered goes without.</summary>
    private sealed class ServiceActor(Func<NodeQuestion, Task<NodeAnswer>> answer) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var asker = Sender;
            switch (message)
            {
                case AskNode(var question):
                    answer(question).PipeTo(Self, asker);
                    break;
                case NodeAnswer found:
                    foreach (var part in FiguresSerializer.Split(found))
                    {
                        Sender.Tell(part, Self);
                    }

                    break;
                case Akka.Actor.Status.Failure:
                    break; // The asker's time runs out.
                default:
                    Unhandled(message);
                    break;
            }
        }
    }

    /// <summary>Puts the parts of one answer together. Supervision: it ends with its question.</summary>
    private sealed class CollectorActor(TaskCompletionSource<NodeAnswer> collected) : UntypedActor
    {
        private readonly List<byte[]> parts = [];

        protected override void OnReceive(object message)
        {
            if (message is not AnswerPart part || part.Index != parts.Count)
            {
                Unhandled(message);
                return;
            }

            parts.Add(part.Bytes);
            if (parts.Count == part.Count)
            {
                try
                {
                    collected.TrySetResult(FiguresSerializer.Join(parts));
                }
                catch (Exception e) when (e is JsonException or InvalidDataException)
                {
                    collected.TrySetException(e);
                }
            }
        }
    }
}
