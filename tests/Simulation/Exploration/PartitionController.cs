using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;

namespace Simulation.Exploration;

/// <summary>The partition in a new image, and the process of the receiving broker that the image has registered.</summary>
internal sealed record PartitionUpdate(PartitionState State, Guid Incarnation)
{
    public override string ToString() => $"image: leader {State.Leader}, epoch {State.LeaderEpoch}, ISR [{string.Join(',', State.Isr)}]";
}

internal sealed record Proposal(IsrProposal Content, AlterPartition Command)
{
    public override string ToString() => $"propose ISR [{string.Join(',', Content.Isr.Select(static replica => replica.Node))}]";
}

/// <summary>The production controller's decisions about one partition. They are committed immediately, without a quorum.</summary>
/// <param name="missesRestarts">
/// Whether a restarted broker meets a new controller, which has not fenced its previous process, and is active in the next image.
/// </param>
internal sealed class PartitionController(bool missesRestarts) : Process(Address)
{
    public const int Address = Broker.Count;
    public const int MinIsr = 2;

    private static readonly ControllerCore Core = new(new ControllerOptions(1, Broker.Count, (_, _) => null, (_, _) => null)
    {
        TopicConfigDefault = static name => name == "min.insync.replicas" ? $"{MinIsr}" : null,
    });

    private ControllerState state = Core.Begin(World.NoImage);

    public static TopicIdPartition Id { get; } = new(Client.TopicId, 0);

    public PartitionImage? Partition => state.Image.FindTopic(Id.TopicId)?.Partitions[0];

    public override IEnumerable<Choice> Choices
    {
        get
        {
            foreach (var (id, broker) in state.Image.Brokers.OrderBy(static entry => entry.Key))
            {
                yield return broker.Fenced
                    ? new Choice(StepKind.Unlimited, $"unfence {id}", id.Value)
                    : new Choice(StepKind.Fence, $"fence {id}", id.Value);
                yield return new Choice(StepKind.Outage, $"fence all, starting with {id}", id.Value);
            }
        }
    }

    public bool HasRegistered(Broker broker) => state.Image.Brokers[broker.Id].IncarnationId == broker.Incarnation;

    public override void Start()
    {
    }

    public override void Take(Choice choice)
    {
        for (var i = 0; i < (choice.Kind == StepKind.Outage ? Broker.Count : 1); i++)
        {
            var broker = state.Image.Brokers[new NodeId((choice.Argument + i) % Broker.Count)];
            if (choice.Kind == StepKind.Unlimited)
            {
                Unfence(broker);
            }
            else
            {
                Decide(new FenceBroker(broker.Id, broker.Epoch, "suspected"));
            }
        }

        if (Partition is null && state.Image.Brokers.Values.Count(static broker => broker.IsActive) == Broker.Count)
        {
            var replicas = ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty.Add(0, [.. state.Image.Brokers.Keys.Order()]);
            var topic = new NewTopic("t", Id.TopicId, -1, -1, replicas, ImmutableSortedDictionary<string, string?>.Empty);
            Decide(new CreateTopics([topic], ValidateOnly: false));
        }

        Publish();
    }

    public override void Receive(int from, object message)
    {
        var before = state.Image.Version;
        switch (message)
        {
            case RegisterBroker register:
                Register(register);
                break;
            case Proposal proposal:
                Send(from, ProposalAnswers.Of(proposal.Content, (AlterPartitionReply)Decide(proposal.Command)));
                break;
            default:
                Decide((ControllerCommand)message);
                break;
        }

        if (state.Image.Version != before)
        {
            Publish();
        }
    }

    private void Register(RegisterBroker command)
    {
        var previous = state.Image.Brokers.GetValueOrDefault(command.Id);
        if (previous is not null && missesRestarts)
        {
            state = Core.Begin(state.Image);
        }
        else if (previous is not null)
        {
            Decide(new FenceBroker(previous.Id, previous.Epoch, "its session has expired"));
        }

        var staysCandidate = IsCandidate(command.Id) && command.PreviousEpoch == previous!.Epoch && command.TruncatedPartitions.IsEmpty;
        if (Decide(command) is BrokerRegistration { Verdict.IsOk: false } rejected)
        {
            throw new LawBrokenException($"broker {command.Id} cannot register: {rejected.Verdict}");
        }

        if (staysCandidate && !IsCandidate(command.Id))
        {
            throw new LawBrokenException($"broker {command.Id} has reported no loss, and its restart has made it ineligible");
        }

        if (previous is not null && missesRestarts)
        {
            Unfence(state.Image.Brokers[command.Id]);
        }
    }

    private bool IsCandidate(NodeId node) => Partition is { } partition && (partition.Isr.Contains(node) || partition.Elr.Contains(node));

    private void Unfence(BrokerImage broker) =>
        Decide(new BrokerHeartbeat(broker.Id, broker.Epoch, state.Image.Version, WantFence: false, WantShutdown: false, OfflineDirs: []));

    private ControllerReply Decide(ControllerCommand command)
    {
        var decision = Core.Decide(state, command, MonotonicTime.Zero);
        state = decision.After;
        return decision.Reply;
    }

    private void Publish()
    {
        foreach (var node in Partition?.Replicas ?? [])
        {
            Send(node.Value, new PartitionUpdate(SimNode.StateOf(state.Image, Partition!), state.Image.Brokers[node].IncarnationId));
        }
    }
}
