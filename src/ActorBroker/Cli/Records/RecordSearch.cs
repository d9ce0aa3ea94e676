using System.CommandLine;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Records;

/// <summary>The options with which <c>consume</c> searches a topic.</summary>
internal sealed class SearchOptions
{
    private readonly Option<string?> text = CommonOptions.Text(
        "--search", "text", "Print only records whose key, value or headers contain the text, ignoring case. Implies --to-end.");
    private readonly Option<string?> key = CommonOptions.Text(
        "--key", "key", "Print only records with this key, and read only its partition if that is known. Implies --to-end.");
    private readonly Option<bool> allPartitions = CommonOptions.Flag("--all-partitions", "With --key: read every partition.");

    public Option[] All => [text, key, allPartitions];

    /// <summary>Returns null if the command does not search.</summary>
    public RecordSearch? Read(CommandContext context, ParseResult arguments)
    {
        if (arguments.GetValue(allPartitions) && arguments.GetValue(key) is null)
        {
            throw CommandException.Usage("--all-partitions needs --key.");
        }

        return arguments.GetValue(text) is "" ? throw CommandException.Usage("--search must not be empty.")
            : (arguments.GetValue(text) ?? arguments.GetValue(key)) is null ? null
            : new(context, arguments.GetValue(text), arguments.GetValue(key), arguments.GetValue(allPartitions));
    }
}

/// <summary>Selects the records that <c>consume</c> prints, and shows a person how far it has come.</summary>
internal sealed class RecordSearch(CommandContext context, string? text, string? key, bool readsAllPartitions)
{
    private const int ProgressIntervalMs = 250;

    private readonly TextSearch? textSearch = text is null ? null : new(text);
    private readonly byte[]? keyBytes = key is null ? null : Encoding.UTF8.GetBytes(key);
    private readonly Dictionary<TopicPartition, long> positions = [];
    private IReadOnlyDictionary<TopicPartition, long> ends = new Dictionary<TopicPartition, long>();
    private long scanned;
    private long shownAtMs = Environment.TickCount64;
    private int shownLength;
    private int? onlyPartition;

    /// <summary>Returns the only partition that can hold the key; null to read all.</summary>
    public async Task<int?> LocateAsync(ClientOptions access, string topic, CancellationToken cancellation) =>
        onlyPartition = keyBytes is null || readsAllPartitions ? null : await KeyLocator.FindAsync(access, topic, keyBytes, cancellation);

    /// <summary>Sets the range by which progress is measured.</summary>
    public void Start(IReadOnlyDictionary<TopicPartition, long> startOffsets, IReadOnlyDictionary<TopicPartition, long> endOffsets)
    {
        ends = endOffsets;
        foreach (var (partition, offset) in startOffsets)
        {
            positions[partition] = offset;
        }
    }

    /// <param name="record">The record after decoding.</param>
    public bool Matches(ConsumeResult record)
    {
        scanned++;
        positions[record.Partition] = record.Offset + 1;
        if ((keyBytes is null || record.Key?.Span.SequenceEqual(keyBytes) == true)
            && textSearch?.IsIn(record.Key, record.Value, record) != false)
        {
            ClearProgress();
            return true;
        }

        if (context.OutputIsTerminal && Environment.TickCount64 - shownAtMs >= ProgressIntervalMs)
        {
            ShowProgress();
        }

        return false;
    }

    /// <summary>Reports what was searched.</summary>
    public void Finish()
    {
        ClearProgress();
        context.Error.WriteLine($"Searched {DeletionPreview.Count(scanned, "record")}" + (onlyPartition is { } only
            ? $" in partition {only}, to which the key hashes. Use --all-partitions to read the others."
            : "."));
    }

    private void ShowProgress()
    {
        var left = ends.Sum(end => Math.Max(0, end.Value - positions.GetValueOrDefault(end.Key, end.Value)));
        var line = $"Searched {DeletionPreview.Count(scanned, "record")} ({100 * scanned / (scanned + left)} %). Ctrl+C cancels.";
        context.Out.Flush();
        context.Error.Write($"\r{line.PadRight(shownLength)}");
        shownLength = Math.Max(shownLength, line.Length);
        shownAtMs = Environment.TickCount64;
    }

    private void ClearProgress()
    {
        if (shownLength > 0)
        {
            context.Error.Write($"\r{new string(' ', shownLength)}\r");
            shownLength = 0;
        }
    }
}
