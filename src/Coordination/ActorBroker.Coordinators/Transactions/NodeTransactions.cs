using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Streams;
using Akka.Actor;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>What a node has to do with transactions: it coordinates some, writes the ends of others into its partitions, and asks other nodes about those that its partitions hear of.</summary>
public sealed class NodeTransactions : ITransactionPartitions
{
    private const string ServiceName = "transaction-service";

    private readonly NodeId self;
    private readonly IActorRef questions;

    private NodeTransactions(NodeId self, TransactionCoordinators coordinators, TransactionEndWriter ends, IActorRef questions)
    {
        this.self = self;
        this.questions = questions;
        Coordinators = coordinators;
        Ends = ends;
    }

    public TransactionCoordinators Coordinators { get; }

    public TransactionEndWriter Ends { get; }

    /// <summary>Starts the actors that this takes.</summary>
    /// <param name="groups">Whose offsets may be part of transactions.</param>
    /// <param name="newProducerId">A producer id that nobody has; null while there is none at hand.</param>
    /// <param name="startPart">Starts an actor of the node, under a name.</param>
    public static async Task<NodeTransactions> StartAsync(
        ActorSystem system, ClusterState cluster, LocalPartitions partitions, NodeId self, TransactionOptions options, GroupCoordinators groups, Func<ProducerId?> newProducerId,
        Clocks clocks, Func<Props, string, Task<IActorRef>> startPart)
    {
        var addresses = new ImagePeers(cluster);
        ICanTell? Find(NodeId node) => node == self ? system.ActorSelection($"/user/node/{ServiceName}")
            : addresses.AddressOf(node) is { } address ? system.ActorSelection(new RootActorPath(address) / "user" / "node" / ServiceName)
            : null;

        var peers = new TransactionPeers(cluster, Find, TimeSpan.FromMilliseconds(options.NodeTimeoutMs), clocks.Waits);
        var endActor = await startPart(ActorProps.Of(() => new TransactionEndActor(peers)), "transaction-ends").ConfigureAwait(false);
        var coordinators = new TransactionCoordinators(cluster, partitions, self, options, newProducerId, endActor, clocks);
        coordinators.Memory.Budget = groups.Memory.Budget;
        var ends = new TransactionEndWriter(partitions, groups, clocks.Policy);
        await startPart(ActorProps.Of(() => new TransactionServiceActor(ends.WriteAsync, coordinators, clocks.Waits)), ServiceName).ConfigureAwait(false);
        var questions = await startPart(ActorProps.Of(() => new CoordinatorQuestionActor(peers)), "transaction-questions").ConfigureAwait(false);
        await startPart(coordinators.Manager, "transactions").ConfigureAwait(false);
        return new NodeTransactions(self, coordinators, ends, questions);
    }

    /// <inheritdoc/>
    public void Ask(TransactionPartitions request, Action<IReadOnlyList<CoordinatorError>> complete)
    {
        var coordinator = Coordinators.LeaderOf(request.TransactionalId);
        var question = new CoordinatorQuestion(coordinator, request, complete);
        if (coordinator == NodeId.None)
        {
            question.Refuse();
        }
        else if (coordinator == self)
        {
            Coordinators.Ask(request, complete);
        }
        else
        {
            questions.Tell(question, ActorRefs.NoSender);
        }
    }
}
