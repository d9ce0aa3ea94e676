namespace ActorBroker.Model;

/// <summary>Where a leader epoch ended in a log: the offset after its last record.</summary>
/// <param name="Epoch">The largest epoch of the log that is not above the one asked for; unknown when the log cannot say.</param>
public readonly record struct EpochEnd(LeaderEpoch Epoch, Offset EndOffset)
{
    public static EpochEnd Unknown => new(LeaderEpoch.Unknown, Offset.Unknown);
}
