using System.Buffers;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>A table with the topic that its records reach after the transforms.</summary>
/// <param name="Sample">A transformed record, from the topic if the table is empty.</param>
internal sealed record PlannedTable(SourceTable Table, string Topic, ConnectRecord? Sample, HashSet<string> IgnoredColumns)
{
    /// <summary>Gets each sink that reads the topic, with the name of its table and a record that it would write there.</summary>
    public List<(InspectedConnector Sink, string Name, ConnectRecord Sample)> Copies { get; } = [];

    /// <summary>Gets whether a key in the topic is also the source's key, so that an extra row can be deleted by it.</summary>
    public bool KeepsKeys { get; init; } = true;
}

/// <summary>
/// Reads a table, its copies and then its topic, once the source's task has caught up. A key without an event since the
/// start cannot have changed, so it must be equal everywhere. See docs/decisions/0075-verify-between-two-barriers.md.
/// </summary>
internal sealed class TableVerification(VerifyJob job, InspectedConnector source, PlannedTable plan, TopicScanner topics) : IAsyncDisposable
{
    private const int SequenceBits = 20;

    private readonly List<Copy> copies = [];
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly RowComparison topic =
        new(job.Space, plan.IgnoredColumns) { IsTopic = true, HasDocuments = ChangeRows.IsDocument(plan.Sample) };

    private ConnectRecord? sample = plan.Sample;

    public long SourceRows { get; private set; }

    /// <summary>Gets whether retention has deleted some of the topic's records.</summary>
    public bool IsTrimmed { get; private set; }

    /// <summary>Gets the topic, without a sink, and then each copy.</summary>
    public IEnumerable<(string? Sink, string Name, RowComparison Rows)> Targets =>
        [(null, plan.Topic, topic), .. copies.Select(static copy => ((string?)copy.Sink.Spec.Name, copy.Table.Name, copy.Rows))];

    /// <summary>Returns a source's transformed record as a sink's task would get it, or null if a transform drops it.</summary>
    public static async ValueTask<ConnectRecord?> RelayAsync(
        InspectedConnector source, ConnectRecord record, InspectedConnector sink, ArrayBufferWriter<byte> buffer, CancellationToken token)
    {
        var received = source.DropsTypes ? await source.Pipeline.RelayAsync(record, sink.Pipeline, buffer, token) : record;
        return sink.Pipeline.Apply(received with { Partition = 0, Offset = 0 });
    }

    /// <exception cref="NotSupportedException">The table cannot be compared.</exception>
    public async Task ReadAsync(ISourceTables tables, CancellationToken cancellation)
    {
        var before = await topics.ListOffsetsAsync(plan.Topic, OffsetSpec.Latest, cancellation);
        foreach (var (sink, _, record) in plan.Copies)
        {
            var committed = await sink.ReadCommittedAsync(cancellation);
            var table = await ((IVerifiableSink)sink.Plugin).OpenCopyAsync(record, cancellation);
            copies.Add(new(sink, table, new(job.Space, plan.IgnoredColumns), committed));
        }

        await ReadSourceAsync(tables, cancellation);
        foreach (var copy in copies)
        {
            await ReadCopyAsync(copy, cancellation);
        }

        job.Begin($"Waiting for {source.Spec.Name} to catch up");
        await job.Task.CatchUpAsync(cancellation);
        var ends = await topics.ListOffsetsAsync(plan.Topic, OffsetSpec.Latest, cancellation);
        var starts = await topics.ListOffsetsAsync(plan.Topic, OffsetSpec.Earliest, cancellation);
        IsTrimmed = starts.Values.Any(static start => start > 0);
        job.Begin($"Reading topic {plan.Topic}", ends.Values.Sum() - starts.Values.Sum());
        foreach (var (partition, end) in ends)
        {
            await ReadPartitionAsync(partition, (starts[partition], before.GetValueOrDefault(partition), end), cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        topic.Dispose();
        foreach (var copy in copies)
        {
            copy.Rows.Dispose();
            await copy.Table.DisposeAsync();
        }
    }

    private async Task ReadSourceAsync(ISourceTables tables, CancellationToken cancellation)
    {
        job.Begin($"Reading {plan.Table.Name}", plan.Table.EstimatedRows);
        var (rows, keys) = (new ChangeRows(null), new ChangeRows(null));
        List<(ConnectRecord Record, string?[] Key)> emitted = [];
        await foreach (var batch in tables.ReadAsync(plan.Table, cancellation))
        {
            emitted.Clear();
            foreach (var original in batch)
            {
                if (source.Pipeline.Apply(original) is { } record)
                {
                    sample = record.Topic == plan.Topic ? record : throw new NotSupportedException("its rows go to several topics");
                    var row = rows.Read(record);
                    var sourceKey = ReferenceEquals(record.Key.Value, original.Key.Value) ? null : keys.ReadKey(original.Key);
                    topic.Add(RowRole.Expected, row, sourceKey, rows.Defaults);
                    emitted.Add((record, sourceKey ?? row.Key));
                }
            }

            foreach (var copy in copies)
            {
                await ExpectAsync(copy, emitted, cancellation);
            }

            job.Rows = SourceRows += batch.Count;
        }
    }

    private async Task ExpectAsync(Copy copy, List<(ConnectRecord Record, string?[] Key)> emitted, CancellationToken cancellation)
    {
        var (records, keys) = (new List<ConnectRecord>(emitted.Count), new List<string?[]>(emitted.Count));
        foreach (var (record, key) in emitted)
        {
            if (await RelayAsync(source, record, copy.Sink, buffer, cancellation) is { Value.Value: not null } received)
            {
                records.Add(received);
                keys.Add(key);
            }
        }

        foreach (var (row, key) in (await copy.Table.ExpectAsync(records, cancellation)).Zip(keys))
        {
            copy.Rows.Add(RowRole.Expected, row, key);
        }
    }

    private async Task ReadCopyAsync(Copy copy, CancellationToken cancellation)
    {
        job.Begin($"Reading the copy {copy.Table.Name}", SourceRows);
        await foreach (var batch in copy.Table.ReadAsync(cancellation))
        {
            foreach (var row in batch)
            {
                copy.Rows.Add(RowRole.Found, ChangeRows.ApplyDeletedFlag(row));
            }

            job.Rows += batch.Count;
        }
    }

    private async Task ReadPartitionAsync(
        TopicPartition partition, (long Start, long Settled, long End) range, CancellationToken cancellation)
    {
        var placeholder = source.Setup.Context.ConnectorSettings.GetValueOrDefault(UnavailableValue.Setting);
        var rows = new ChangeRows(sample, new(placeholder ?? UnavailableValue.DefaultText));
        var version = 0L;
        await foreach (var batch in topics.ReadAsync(partition, range.Start, range.End, cancellation))
        {
            foreach (var consumed in batch)
            {
                // A key moves to another partition when the topic grows. Only the timestamps order its events then.
                version = Math.Max(version + 1, consumed.TimestampMs << SequenceBits);
                try
                {
                    var record = await source.Pipeline.ReadAsync(consumed, cancellation, readsHeaders: false);
                    Observe(record, rows, version, consumed.Offset >= range.Settled);
                }
                catch (Exception error) when (error is ConnectDataException or JsonException)
                {
                    throw new NotSupportedException($"offset {consumed.Offset} of {partition} is unreadable: {error.Message}", error);
                }
            }

            foreach (var copy in copies)
            {
                var written = Math.Min(range.Settled, copy.Committed.GetValueOrDefault(partition));
                await AddInFlightAsync(copy, batch.FindAll(consumed => consumed.Offset >= written), cancellation);
            }

            job.Rows += batch.Count;
        }
    }

    private void Observe(ConnectRecord record, ChangeRows rows, long version, bool isInFlight)
    {
        var operation = ChangeRows.OperationOf(record.Value.Value);
        if (operation == "t")
        {
            topic.TruncatedAt = isInFlight
                ? throw new NotSupportedException("it was truncated during the comparison")
                : Math.Max(topic.TruncatedAt, version);
        }
        else if (record.Key.Value is not null && rows.ReadWithPresentKey(record) is { } row)
        {
            // MongoDB's update can lack the document, which is then unknown.
            var isUnknown = isInFlight || (operation == "u" && row.Values is null);
            topic.Add(isUnknown ? RowRole.InFlight : RowRole.Found, row with { Version = version });
        }
    }

    private static async Task AddInFlightAsync(Copy copy, List<ConsumeResult> batch, CancellationToken cancellation)
    {
        List<ConnectRecord> records = [];
        foreach (var consumed in batch.Where(static one => one.Key is not null))
        {
            if (copy.Sink.Pipeline.Apply(await copy.Sink.Pipeline.ReadAsync(consumed, cancellation)) is { } record)
            {
                records.Add(record);
            }
        }

        foreach (var (row, record) in (records is [] ? [] : await copy.Table.ExpectAsync(records, cancellation)).Zip(records))
        {
            copy.Rows.Add(RowRole.InFlight, record.Value.Value is null ? row with { Values = null } : row);
        }
    }

    private sealed record Copy(InspectedConnector Sink, ICopyTable Table, RowComparison Rows, Dictionary<TopicPartition, long> Committed);
}
