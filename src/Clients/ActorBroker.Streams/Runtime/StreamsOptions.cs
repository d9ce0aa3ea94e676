using System.Net;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>What a failure can do to the results.</summary>
public enum ProcessingGuarantee
{
    /// <summary>No record is lost, but the records since the last commit may be processed again.</summary>
    AtLeastOnce,

    /// <summary>Output, state and offsets are committed in one transaction. Consumers must read committed records.</summary>
    ExactlyOnce,
}

/// <summary>The options of a <see cref="StreamsApplication"/>.</summary>
public sealed class StreamsOptions : StreamTaskOptions
{
    /// <summary>Creates options with default values. Set the application id and the bootstrap servers.</summary>
    public StreamsOptions() => CacheBytes = DefaultCacheBytes;

    /// <summary>Gets or sets the brokers, as comma-separated <c>host:port</c> pairs.</summary>
    public string BootstrapServers { get; set; } = "";

    /// <summary>Gets or sets TLS and SASL. With the default, null, they come from <see cref="ClientProperties"/>.</summary>
    public ClientSecurity? Security { get; set; }

    /// <summary>Gets Kafka properties for the producers and consumers, such as <c>compression.type</c>.</summary>
    public IDictionary<string, string> ClientProperties { get; private set; } = new Dictionary<string, string>();

    /// <summary>Gets or sets the processing guarantee. The default is at least once.</summary>
    public ProcessingGuarantee Guarantee { get; set; }

    /// <summary>Gets or sets the number of processing threads, each of which is a group member. The default is 1.</summary>
    public int Threads { get; set; } = 1;

    /// <summary>Gets or sets the group protocol (<c>group.protocol</c>). The default is the best that the cluster supports.</summary>
    public StreamsGroupProtocol GroupProtocol { get; set; }

    /// <summary>
    /// Gets or sets the number of standby tasks for each stateful task, with the classic protocol. The default, null, is 0.
    /// A streams group has the setting <c>streams.num.standby.replicas</c> instead.
    /// </summary>
    public int? StandbyReplicas { get; set; }

    /// <summary>
    /// Gets or sets the maximum number of warm-up tasks in the group, with the classic protocol. The default, null, is 2. With
    /// 0, tasks move immediately. A streams group has the setting <c>streams.num.warmup.replicas</c> instead.
    /// </summary>
    public int? WarmupReplicas { get; set; }

    /// <summary>
    /// Gets or sets the lag in changelog offsets at which a task may move, with the classic protocol. The default, null, is
    /// 10,000. A streams group has the setting <c>streams.acceptable.recovery.lag</c> instead.
    /// </summary>
    public long? AcceptableRecoveryLag { get; set; }

    /// <summary>
    /// Gets or sets how long to wait for members of another protocol. It exceeds the default session timeout, since classic
    /// Kafka Streams does not leave its group when it stops.
    /// </summary>
    internal TimeSpan OtherProtocolGrace { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Gets or sets the time between commits. The default is 100 ms with exactly-once, and otherwise 1 s.</summary>
    public TimeSpan? CommitInterval { get; set; }

    /// <summary>Gets or sets the size of a thread's uncommitted state that causes an early commit. The default is 64 MiB.</summary>
    public long MaxUncommittedBytes { get; set; } = 64 << 20;

    /// <summary>
    /// Gets or sets how long a task with several inputs waits for producers when one input is empty. With the default,
    /// zero, it waits only for records that the broker already has. With null, it never waits.
    /// </summary>
    public TimeSpan? MaxInputWait { get; set; } = TimeSpan.Zero;

    /// <summary>Gets or sets the replication factor of new internal topics. The default, null, is the broker's.</summary>
    public short? ReplicationFactor { get; set; }

    /// <summary>
    /// Gets or sets the directory for persistent stores, which instances may share. The default is
    /// <c>actorbroker-streams</c> in the user's local application data. In-memory stores do not use it.
    /// </summary>
    public string? StateDirectory { get; set; }

    /// <summary>Gets or sets the time after which the local state of an unassigned task is deleted. The default is 10 minutes.</summary>
    public TimeSpan StateCleanupDelay { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>Gets or sets the address at which other instances query this instance's stores. The default is null.</summary>
    public DnsEndPoint? Endpoint { get; set; }

    /// <summary>Gets or sets whether to start even if the topology no longer uses some internal topics. The default is false.</summary>
    public bool AllowOrphanedState { get; set; }

    /// <summary>Gets or sets how long a stop waits for the last commit. The default is 30 s.</summary>
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets or sets how long a thread with work may go without progress, beyond the commit interval, before
    /// <see cref="StreamsApplication.IsStalled"/> is true. The default is 1 minute.
    /// </summary>
    public TimeSpan ProgressTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="ClientOptions.Connect"/>
    internal Func<string, int, CancellationToken, ValueTask<Stream>>? Connect { get; set; }

    /// <summary>Gets or sets a condition that suspends processing. The instance retains its tasks and serves queries.</summary>
    internal Func<bool>? IsPaused { get; set; }

    /// <summary>Gets or sets the callback for an input whose position had to be moved. It must not block.</summary>
    internal Action<LogBreak>? OnBreak { get; set; }

    internal bool IsExactlyOnce => Guarantee == ProcessingGuarantee.ExactlyOnce;

    internal long CommitIntervalMs => (long?)CommitInterval?.TotalMilliseconds ?? (IsExactlyOnce ? 100 : 1000);

    /// <summary>Gets or sets the interval for deleting committed repartition records and unassigned state.</summary>
    internal TimeSpan MaintenanceInterval { get; set; } = TimeSpan.FromSeconds(30);

    internal override StreamsOptions Freeze()
    {
        var copy = (StreamsOptions)base.Freeze();
        Require(!string.IsNullOrWhiteSpace(BootstrapServers), BootstrapServers, "a list of host:port pairs");
        Require(Enum.IsDefined(Guarantee), Guarantee, "AtLeastOnce or ExactlyOnce");
        Require(Threads >= 1, Threads, "at least 1");
        Require(Enum.IsDefined(GroupProtocol), GroupProtocol, "Automatic, Streams or Classic");
        Require(StandbyReplicas is not < 0, StandbyReplicas, "null or at least 0");
        Require(WarmupReplicas is not < 0, WarmupReplicas, "null or at least 0");
        Require(AcceptableRecoveryLag is not < 0, AcceptableRecoveryLag, "null or at least 0");
        Require(CommitInterval is not { Ticks: < 0 }, CommitInterval, "at least zero");
        Require(MaxUncommittedBytes >= 1, MaxUncommittedBytes, "at least 1");
        Require(MaxInputWait is not { Ticks: < 0 }, MaxInputWait, "null or at least zero");
        Require(ReplicationFactor is not < 1, ReplicationFactor, "null or at least 1");
        Require(StateDirectory is not "", StateDirectory, "null or a path");
        Require(StateCleanupDelay.Ticks >= 0, StateCleanupDelay, "at least zero");
        Require(ShutdownTimeout.TotalDays is >= 0 and <= 24, ShutdownTimeout, "between zero and 24 days");
        Require(ProgressTimeout.Ticks > 0, ProgressTimeout, "greater than zero");
        copy.ClientProperties = new Dictionary<string, string>(ClientProperties);
        return copy;
    }
}
