using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>Reads the selected records in steps of limited size, each partition in offset order.</summary>
internal sealed class SelectionScanner
{
    private const int MaxStepBytes = 32 << 20;
    private const int MaxStepMs = 30_000;

    private readonly ConsoleRequest request;
    private readonly RecordSelection selection;
    private readonly MessageQuery query;
    private readonly MessagePresenter presenter;
    private Dictionary<TopicPartition, OffsetRange> ranges = [];
    private HashSet<RecordAddress>? addresses;
    private int? limit;

    private SelectionScanner(ConsoleRequest request, RecordSelection selection, RecordCodec? registry)
    {
        (this.request, this.selection, limit) = (request, selection, selection.Limit);
        var from = MessageEndpoints.ParsePosition(selection.From ?? "beginning");
        query = new MessageQuery(request.Route("topic"), selection.Partition, from, 1, MessageEndpoints.ParseFilter(selection.Filter));
        var mask = new RecordMask(request.Services.Options.Masking, query.Topic);

        // A plain transfer must work without the registry, but a filter must not skip records because it is unavailable.
        var isRequired = request.QueryFlag("decode") || !query.Filter.IsEverything;
        presenter =
            new MessagePresenter(mask, null) { Codec = isRequired || !mask.IsEmpty ? registry : null, RequiresSchemas = isRequired };
        addresses = selection.Records?.ToHashSet();
    }

    /// <summary>Gets the number of offsets left to scan.</summary>
    public long Remaining => limit == 0 ? 0 : ranges.Values.Sum(static range => Math.Max(0, range.End - range.Begin));

    /// <summary>Gets the highest partition with offsets left to scan, or null if there is none.</summary>
    public int? LastPartition =>
        ranges.Where(static range => range.Value.Begin < range.Value.End).Max(static range => (int?)range.Key.Partition);

    /// <summary>Gets the selection of the records that have not been read, or null if there are none.</summary>
    public RecordSelection? Rest => Remaining == 0 ? null : selection with
    {
        From = Cursor(static range => range.Begin),
        Until = Cursor(static range => range.End),
        Limit = limit,
        Records = addresses?.ToList(),
    };

    /// <exception cref="ProblemException">The selection is invalid, or a selected partition is unavailable.</exception>
    public static async Task<SelectionScanner> OpenAsync(ConsoleRequest request, RecordSelection selection, RecordCodec? registry)
    {
        var scanner = new SelectionScanner(request, selection, registry);
        await scanner.ResolveAsync().ConfigureAwait(false);
        return scanner;
    }

    /// <summary>Returns the matches of the next step. The filter sees only the masked record.</summary>
    public async IAsyncEnumerable<(ConsumeResult Stored, VisibleRecord Masked)> ReadStepAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var before = Remaining;

        // A copy of an aborted record would be visible to all consumers, so such a record must be selected explicitly.
        await using var reader = new RangeReader(request.User.Client(), readCommitted: addresses is null);
        var budget = new ReadBudget(MaxStepBytes, MaxStepMs, request.Services.Time);
        await foreach (var stored in reader.ReadAsync(ranges, budget, cancellation).ConfigureAwait(false))
        {
            if (addresses?.Remove(new RecordAddress(stored.Partition.Partition, stored.Offset)) != false
                && await presenter.OpenAsync(stored, cancellation).ConfigureAwait(false) is var masked && masked.Matches(query.Filter))
            {
                yield return (stored, masked);
                if (--limit == 0)
                {
                    break;
                }
            }
        }

        ranges = reader.Left.ToDictionary();
        if (before > 0 && Remaining == before)
        {
            throw ProblemException.Of(new KafkaException(ErrorCode.RequestTimedOut, $"reading {ranges.Keys.First()}"));
        }
    }

    private async Task ResolveAsync()
    {
        var (admin, cancellation) = (request.User.Admin, request.Cancellation);
        if (limit < 1 || (query.From.IsBackward && limit > MessageQuery.MaxLimit))
        {
            throw ProblemException.BadInput($"'limit' must be positive, and at most {MessageQuery.MaxLimit} when reading from the end.");
        }

        var until = selection.Until is null ? null : ReadPosition.TryParse(selection.Until) is { From: ReadFrom.Onward } cursor
            ? cursor.Offsets
            : throw ProblemException.BadInput("'until' must be the cursor of a previous copy response.");
        var reader = new MessageReader(request.User.Client(), admin, presenter, request.Services.Time, request.EnsureMayRead);
        var topic = await reader.FindAsync(query.Topic, cancellation).ConfigureAwait(false);
        if (query.From.IsBackward && limit is { } count)
        {
            addresses ??= await FindLatestAsync(reader, count).ConfigureAwait(false);
        }

        var available = await reader.RangesAsync(query, cancellation).ConfigureAwait(false);
        var ends = await admin.Survey.OffsetsAsync([topic], OffsetSpec.Latest, addresses is null, cancellation).ConfigureAwait(false);
        var listed = addresses?.ToLookup(static address => address.Partition, static address => address.Offset);
        foreach (var index in Enumerable.Range(0, topic.Partitions.Count).Where(IsSelected))
        {
            var partition = new TopicPartition(topic.Name, index);
            if (!available.TryGetValue(partition, out var range) || !ends.TryGetValue(partition, out var end))
            {
                throw new ProblemException(
                    502, "LEADER_NOT_AVAILABLE", $"Partition {partition} is unavailable.", "Try again later, or select another partition.");
            }

            end = Math.Min(Math.Min(end, range.End), until?[index] ?? long.MaxValue);
            ranges[partition] = listed is null ? range with { End = end }
                : new OffsetRange(
                    Math.Max(range.Begin, listed[index].Min()), Math.Clamp(listed[index].Max(), -1, Math.Max(0, end) - 1) + 1);
        }

        bool IsSelected(int index) =>
            (query.Partition ?? index) == index && listed?.Contains(index) != false && until?.ContainsKey(index) != false;
    }

    private async Task<HashSet<RecordAddress>> FindLatestAsync(MessageReader reader, int count)
    {
        var found = new HashSet<RecordAddress>();
        for (var from = query.From; from is not null && found.Count < count;)
        {
            var page = await reader.ReadAsync(query with { From = from, Limit = count - found.Count }, request.Cancellation)
                .ConfigureAwait(false);
            found.UnionWith(page.Records.Select(static record => new RecordAddress(record.Partition, record.Offset)));
            from = page.More is null ? null : ReadPosition.TryParse(page.More);
        }

        return found;
    }

    private string Cursor(Func<OffsetRange, long> offset) =>
        ReadPosition.Cursor(backward: false, ranges.Select(range => KeyValuePair.Create(range.Key.Partition, offset(range.Value))));
}
