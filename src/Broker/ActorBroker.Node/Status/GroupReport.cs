using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Node.Status;

/// <summary>What a node says of a group, for people who want to know why it does not get on.</summary>
/// <param name="Coordinator">The node that coordinates the group; -1 while none does. Only that one says the rest.</param>
/// <param name="Problem">Why there is no more to say; null when there is.</param>
public sealed record GroupReport(string Group, int Coordinator, string? Problem)
{
    /// <summary><c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</summary>
    public string Type { get; init; } = "";

    public string State { get; init; } = "";

    /// <summary>Of a classic group the generation.</summary>
    public int Epoch { get; init; }

    /// <summary>What keeps all members from getting anything; null when nothing does.</summary>
    public string? Obstacle { get; init; }

    public IReadOnlyList<MemberReport> Members { get; init; } = [];

    /// <summary>The last ones, newest first. The node remembers them as long as it coordinates the group.</summary>
    public IReadOnlyList<RebalanceReport> Rebalances { get; init; } = [];

    /// <summary>The last members that went without being the cause of one of these, newest first.</summary>
    public IReadOnlyList<DepartureReport> Departures { get; init; } = [];
}

/// <param name="HeardOfAt">Its last sign of life; null while a request of it waits to be answered.</param>
/// <param name="HasTo">What the others wait for, in words; null for nothing.</param>
/// <param name="Until">When the member is removed that has not done it.</param>
/// <param name="WaitsFor">Ids of members that have to do something first, a few of them.</param>
public sealed record MemberReport(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, DateTimeOffset? HeardOfAt, string? HasTo, DateTimeOffset? Until, IReadOnlyList<string> WaitsFor)
{
    public const int MaxWaitsFor = MemberExplanation.MaxWaitsFor;

    /// <summary>A member has to be told that there are new partitions for it.</summary>
    public const string ToAsk = "ask for its new partitions";

    internal const string ToSync = "ask for its partitions";

    /// <summary>Gets <see cref="HasTo"/> in Kafka's terms, for display. Scripts may depend on the original values.</summary>
    internal string? PendingAction => HasTo switch
    {
        ToSync => "request its assignment",
        ToAsk => "request its new assignment",
        _ => HasTo?.Replace(ToGiveUp([]), "revoke ", StringComparison.Ordinal),
    };

    /// <param name="partitions">As <c>topic-0</c>.</param>
    public static string ToGiveUp(IEnumerable<string> partitions) => $"give up {string.Join(", ", partitions)}";
}

/// <param name="Seconds">How long it took, or has taken until now.</param>
/// <param name="IsUnderWay">It has not ended yet.</param>
/// <param name="IsInterrupted">Another one began before all members were done.</param>
/// <param name="Cause">In words.</param>
/// <param name="MemberIds">A few of the members whose coming or going it was.</param>
/// <param name="Members">How many the group had then.</param>
public sealed record RebalanceReport(DateTimeOffset BeganAt, double Seconds, bool IsUnderWay, bool IsInterrupted, string Cause, IReadOnlyList<string> MemberIds, int Members);

/// <param name="Cause">In words, as the coordinator decided it.</param>
public sealed record DepartureReport(DateTimeOffset At, string MemberId, string Cause);
