namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What clients did and were told, and what the partitions hold when all is over. Times are microseconds of one clock.</summary>
/// <param name="partitions">Names of the partitions, which are known by their place here.</param>
internal abstract class LoadHistory(IReadOnlyList<string> partitions)
{
    public IReadOnlyList<string> Partitions => partitions;

    /// <summary>What each partition holds, by offset.</summary>
    public StoredRecord[][] Stored { get; set; } = [.. partitions.Select(static _ => Array.Empty<StoredRecord>())];
}
