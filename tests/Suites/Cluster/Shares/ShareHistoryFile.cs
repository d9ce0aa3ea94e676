using ActorBroker.Faults.Histories;

namespace ActorBroker.Faults.Shares;

/// <summary>A history of share groups as text.</summary>
internal static class ShareHistoryFile
{
    public static void Write(TextWriter text, ShareHistory history)
    {
        foreach (var group in history.Groups)
        {
            text.WriteLine($"group {group.Name}: left {string.Join(", ", group.Lags.Select(lag => $"{history.Partitions[lag.Key]} {lag.Value}"))}");
            foreach (var delivery in group.Deliveries.OrderBy(static delivery => (delivery.Partition, delivery.Offset, delivery.HandedUs)))
            {
                var said = string.Join(", ", delivery.Confirmed.Select(static confirmed => $"{confirmed.Verdict} {confirmed.SaidUs / 1000} to {confirmed.AnsweredUs / 1000}"));
                text.WriteLine($"  {history.Partitions[delivery.Partition]} {delivery.Offset} {delivery.Id}: {delivery}, acquired {delivery.AcquiredAfterUs / 1000} to {delivery.HandedUs / 1000}; {said}");
            }
        }
    }
}
