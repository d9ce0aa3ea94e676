using ActorBroker.Faults.Histories;

namespace ActorBroker.Faults.Transactions;

/// <summary>A history of transactions as text.</summary>
internal static class HistoryFile
{
    public static void Write(TextWriter text, History history)
    {
        foreach (var transaction in history.Transactions)
        {
            text.WriteLine($"{transaction}: {transaction.Outcome}, commit asked {Time(transaction.CommitAskedUs)}, ended {Time(transaction.EndedUs)}, fenced {Time(transaction.Producer.FencedUs)}");
            foreach (var write in transaction.Writes)
            {
                var source = write.Source is { } from ? $", of {history.Partitions[from.Partition]} {from.Offset}" : "";
                text.WriteLine($"  {Time(write.AskedUs)} {write.Id} to {history.Partitions[write.Partition]}, {(write.IsAcknowledged ? $"acknowledged at {write.Offset}" : "not acknowledged")}{source}");
            }
        }

        for (var partition = 0; partition < history.Stored.Length; partition++)
        {
            foreach (var (offset, record) in history.Stored[partition].Index())
            {
                text.WriteLine($"stored {history.Partitions[partition]} {offset} {record.Id} {record.Fate}");
            }
        }

        foreach (var group in history.Groups)
        {
            text.WriteLine($"group {group.Name}: {string.Join(", ", group.Final.Select(final => $"{history.Partitions[final.Key]} {final.Value}"))}");
            Write(text, history, "committed", group.Commits);
            Write(text, history, "was told", group.Answers);
        }

        foreach (var reader in history.Readers)
        {
            text.WriteLine($"reader {reader.Name}");
            foreach (var reading in reader.Readings)
            {
                text.WriteLine($"  {Time(reading.AtUs)} {history.Partitions[reading.Partition]} {reading.Offset} {(reading.IsRecord ? reading.Id : "position")}");
            }
        }
    }

    private static void Write(TextWriter text, History history, string what, IEnumerable<GroupOffset> offsets)
    {
        foreach (var offset in offsets)
        {
            text.WriteLine($"  {Time(offset.AskedUs)} to {Time(offset.AnsweredUs)} {what} {history.Partitions[offset.Partition]} {offset.Offset}");
        }
    }

    private static string Time(long us) => us == long.MaxValue ? "never" : $"{us / 1000}";
}
