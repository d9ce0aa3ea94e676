namespace ActorBroker.FaultHarness;

/// <summary>The result of a workload or a row, in order of severity.</summary>
internal enum Verdict
{
    Passed,

    /// <summary>Progress stopped, or the audit could not finish, but the history has no anomaly.</summary>
    Stalled,

    /// <summary>The history breaks the workload's promise.</summary>
    Unsafe,
}

internal enum AnomalyKind
{
    /// <summary>An acknowledged message is no longer stored, or receivers that kept receiving never got it.</summary>
    Lost,

    /// <summary>A message was never sent with this content, or belongs to an aborted transaction.</summary>
    Invented,

    Duplicated,

    /// <summary>A delivery was repeated without the protocol's flag.</summary>
    Unflagged,

    Reordered,

    /// <summary>A message is stored at another offset than the acknowledged one.</summary>
    Moved,

    /// <summary>The receivers lost their positions, and started again from the first message.</summary>
    Rewound,

    /// <summary>See <see cref="EntryKind.Reported"/>.</summary>
    Reported,
}

/// <param name="Ids">The messages that show it.</param>
internal sealed record Anomaly(AnomalyKind Kind, IReadOnlyList<string> Ids)
{
    public override string ToString() => $"{Ids.Count} {Kind.ToString().ToLowerInvariant()}: {string.Join(", ", Ids.Take(5))}";
}

internal sealed record Judgement(Verdict Verdict, IReadOnlyList<Anomaly> Anomalies);
