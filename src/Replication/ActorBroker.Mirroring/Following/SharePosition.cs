using DeliveredRecords = ActorBroker.Client.DeliveredRecords;

namespace ActorBroker.Mirroring.Following;

/// <summary>A share group's progress in a partition.</summary>
/// <param name="Records">The states of the delivered records after the start offset.</param>
internal sealed record SharePosition(long StartOffset, IReadOnlyList<DeliveredRecords> Records)
{
    private const sbyte Acknowledged = 2;
    private const sbyte Archived = 4;

    /// <summary>Limits a stored state to a log, and skips its finished records. Its start trails the acknowledgements.</summary>
    public static SharePosition Of(long startOffset, IEnumerable<DeliveredRecords> states, long logStart, long logEnd)
    {
        var start = Math.Max(logStart, Math.Min(startOffset, logEnd));
        var records = new List<DeliveredRecords>();
        foreach (var state in states.OrderBy(static state => state.FirstOffset))
        {
            var part = state with { FirstOffset = Math.Max(start, state.FirstOffset), LastOffset = Math.Min(logEnd - 1, state.LastOffset) };
            if (part.Count > 0 && part.FirstOffset == start && records.Count == 0 && part.DeliveryState is Acknowledged or Archived)
            {
                start = part.LastOffset + 1;
            }
            else if (part.Count > 0)
            {
                records.Add(part);
            }
        }

        return new(start, records);
    }

    public bool Equals(SharePosition? other) => StartOffset == other?.StartOffset && Records.SequenceEqual(other.Records);

    public override int GetHashCode() => StartOffset.GetHashCode();
}
