using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>
/// The controller as a pure function: a command and the state that it is decided on give events, an answer and the next state. The shell journals the events, and answers only
/// then. The core remembers nothing: a decision that is dropped was never made.
/// </summary>
public sealed class ControllerCore
{
    private readonly ControllerOptions options;
    private readonly BrokerDecisions brokers;
    private readonly TopicDecisions topics;
    private readonly InSyncDecisions inSync;
    private readonly WithdrawalDecisions withdrawals;
    private readonly ElectionDecisions elections;
    private readonly ReassignmentDecisions reassignments;
    private readonly ConfigDecisions configs;
    private readonly TieringDecisions tiering;
    private readonly BalancerDecisions balancer;

    public ControllerCore(ControllerOptions options)
    {
        this.options = options;
        var partitions = new PartitionRules(options);
        topics = new TopicDecisions(options);
        inSync = new InSyncDecisions(partitions);
        elections = new ElectionDecisions(options, partitions);
        brokers = new BrokerDecisions(options, partitions, new HealthDecisions(options, partitions, elections));
        withdrawals = new WithdrawalDecisions(partitions);
        reassignments = new ReassignmentDecisions(partitions);
        balancer = new BalancerDecisions(partitions, reassignments);
        configs = new ConfigDecisions(options, partitions);
        tiering = new TieringDecisions(options, topics);
    }

    /// <summary>What a new controller begins with: it has heard of nobody yet.</summary>
    public ControllerState Begin(ClusterImage image) => new(image, new BrokerSessions(options.BrokerSessionTimeoutMs), new BrokerSteadiness(options.Flapping));

    public Decision Decide(ControllerState state, ControllerCommand command, MonotonicTime now)
    {
        var draft = new Draft(state, now);
        if (!draft.HasAdoptedTopics && command is BrokerHeartbeat or ITopicCommand)
        {
            draft.HasAdoptedTopics = true;
            OwnerRules.Adopt(draft, options.Services);
        }

        return draft.Answer(Decide(draft, command));
    }

    private ControllerReply Decide(Draft draft, ControllerCommand command) => command switch
    {
        CreateTopics create => topics.Decide(draft, create),
        DeleteTopics delete => topics.Decide(draft, delete),
        UndeleteTopic undelete => topics.Decide(draft, undelete),
        PurgeDeletedTopics purge => DeletionRules.Decide(draft, purge),
        CreatePartitions grow => topics.Decide(draft, grow),
        AlterConfigs alter => configs.Decide(draft, alter),
        AlterQuotas alter => QuotaDecisions.Decide(draft, alter),
        TakeMutation take => new VerdictReply(new MutationQuotas(options).Take(draft, take.Client, partitions: 1)),
        AllocateProducerIds allocate => ProducerIdDecisions.Decide(draft, allocate),
        UpdateFeatures update => FeatureDecisions.Decide(draft, update),
        CreateAcls create => AclDecisions.Decide(draft, create),
        DeleteAcls delete => AclDecisions.Decide(draft, delete),
        RegisterBroker register => brokers.Decide(draft, register),
        BrokerHeartbeat heartbeat => brokers.Decide(draft, heartbeat),
        FenceBroker fence => brokers.Decide(draft, fence),
        ExpireSessions => brokers.DecideExpired(draft),
        UnregisterBroker unregister => brokers.Decide(draft, unregister),
        SetControllerRegistration set => ControllerRegistrationDecisions.Decide(draft, set),
        AlterPartition alter => inSync.Decide(draft, alter),
        FailReplicas { Withdrawal: { } withdrawal } withdraw => withdrawals.Decide(draft, withdraw, withdrawal),
        FailReplicas fail => inSync.Decide(draft, fail),
        ElectLeaders elect => elections.Decide(draft, elect),
        AlterPartitionReassignments reassign => reassignments.Decide(draft, reassign),
        AlterScram alter => ScramDecisions.Decide(draft, alter),
        CreateFirstUsers create => ScramDecisions.Decide(draft, create),
        CreateToken create => TokenDecisions.Decide(draft, create),
        RenewToken renew => TokenDecisions.Decide(draft, renew),
        ExpireToken expire => TokenDecisions.Decide(draft, expire),
        SweepTokens sweep => TokenDecisions.Decide(draft, sweep),
        MirrorCommand mirror => ClusterLinkDecisions.Decide(draft, mirror, topics),
        TieringCommand catalog => tiering.Decide(draft, catalog),
        ReportLoad report => BalancerDecisions.Decide(draft, report),
        TakeBalancerSteps steps => balancer.Decide(draft, steps),
        BalanceLeaders => elections.DecideBalance(draft),
        _ => throw new ArgumentException($"unknown controller command {command.GetType().Name}", nameof(command)),
    };
}
