using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connectors.Http.Common;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>Indexes records in Elasticsearch or OpenSearch.</summary>
/// <remarks>
/// A document's version is its record's offset. A conflict is usually a replay, and the record that wrote the higher version
/// follows shortly. If it does not, the version came from another partition or a deleted topic, and the document is overwritten.
/// </remarks>
[Plugin("io.confluent.connect.elasticsearch.ElasticsearchSinkConnector")]
internal sealed partial class ElasticsearchSinkConnector : SinkConnector<ElasticsearchOptions>
{
    private const int MaxKnownIndices = 10_000;
    private const string SkipMalformed = "behavior.on.malformed.documents=warn";

    private static readonly TimeSpan IdleWriteInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxConflictAge = TimeSpan.FromSeconds(5);

    private readonly List<BulkAction> buffer = [];
    private readonly HashSet<(string Index, bool IsMapped)> prepared = [];

    /// <summary>Each document's last action, if it had a conflict, with the version that overwrites the document.</summary>
    private readonly Dictionary<DocumentAddress, BulkAction> conflicts = [];
    private BulkActionFactory actions = null!;
    private BulkWriter writer = null!;
    private SinkTaskContext task = null!;
    private RejectedRecords rejected = null!;
    private SearchClient? client;
    private long heldBytes;
    private long bufferedSince;
    private long conflictsSince;

    [GeneratedRegex(@"current version \[(\d+)\]", RegexOptions.RightToLeft)]
    private static partial Regex CurrentVersion { get; }

    /// <summary>An action is in memory four times: as consumed bytes, record, document and request.</summary>
    private bool IsFull => buffer.Count + conflicts.Count >= Options.MaxBufferedRecords || heldBytes >= Context.BufferLimitBytes / 4;

    public override Task ValidateAsync(CancellationToken cancellationToken) => client!.CheckConnectionAsync(cancellationToken);

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (this.task, rejected, client!.Owner) = (task, new(Context, task), task);
        return default;
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (conflicts.Count > 0 && (records.Count == 0 || Context.Time.GetElapsedTime(conflictsSince) >= MaxConflictAge))
        {
            await WriteAllAsync(cancellationToken);
        }

        bufferedSince = buffer is [] ? Context.Time.GetTimestamp() : bufferedSince;
        foreach (var record in records)
        {
            if (await ConvertAsync(record, cancellationToken) is { } action)
            {
                await PrepareIndexAsync(action, cancellationToken);
                if (action.DependsOnMapping && !actions.Mappings.ContainsKey(action.Address.Index))
                {
                    actions.Mappings[action.Address.Index] = await client!.ReadFieldsAsync(action.Address.Index, cancellationToken);
                    action = actions.Create(record);
                }

                buffer.Add(action);
                heldBytes += action.Size;
                if (IsFull)
                {
                    await WriteAllAsync(cancellationToken);
                }
            }
        }

        if (buffer.Count >= Options.BatchSize || Context.Time.GetElapsedTime(bufferedSince) + IdleWriteInterval >= Options.Linger)
        {
            await WriteBufferAsync(cancellationToken);
        }
    }

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken) =>
        new(WriteAllAsync(cancellationToken));

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        buffer.RemoveAll(action => partitions.Contains(action.Source.Origin));
        foreach (var action in conflicts.Values.Where(action => partitions.Contains(action.Source.Origin)))
        {
            conflicts.Remove(action.Address);
        }

        return default;
    }

    public override ValueTask DisposeAsync()
    {
        client?.Dispose();
        return base.DisposeAsync();
    }

    protected override void Configure()
    {
        actions = new(Options);
        client = new(Options, Context);
        writer = new(client, Options);
    }

    private async ValueTask<BulkAction?> ConvertAsync(SinkRecord record, CancellationToken cancellationToken)
    {
        var onInvalid = Options.DropInvalid ? "warn" : "fail";
        switch (record.Record.Value.Value)
        {
            case null when Options.OnNull == "fail":
                await rejected.HandleAsync(record, "The value is null.", onInvalid, "behavior.on.null.values=ignore", cancellationToken);
                return null;
            case null when Options.OnNull == "ignore" || record.Record.Key.Value is null:
                return null;
            case not (null or ConnectStruct or ConnectMap):
                await rejected.HandleAsync(
                    record, "The value is not an object. Check value.converter.", Options.OnMalformed, SkipMalformed, cancellationToken);
                return null;
        }

        try
        {
            return actions.Create(record);
        }
        catch (ConnectDataException error)
        {
            await rejected.HandleAsync(record, error.Message, onInvalid, "drop.invalid.message=true", cancellationToken);
            return null;
        }
    }

    private async ValueTask PrepareIndexAsync(BulkAction action, CancellationToken cancellationToken)
    {
        var (index, schema) = (action.Address.Index, actions.MappedSchemaOf(action.Source.Record));
        if (!prepared.Contains((index, schema is not null)))
        {
            await client!.PrepareAsync(index, actions.IsDataStream, schema, cancellationToken);
            if (prepared.Count == MaxKnownIndices)
            {
                prepared.Clear();
                actions.Mappings.Clear();
            }

            prepared.Add((index, schema is not null));
            actions.Mappings.Remove(index);
        }
    }

    private async Task WriteAllAsync(CancellationToken cancellationToken)
    {
        await WriteBufferAsync(cancellationToken);
        foreach (var offsets in conflicts.Values.GroupBy(static action => action.Source.Origin, static action => action.Source.Offset))
        {
            // The commit fails if the partition has a new owner, whose newer documents must stay.
            await task.CommitAsync(offsets.Key, new(offsets.Min(), ""), cancellationToken);
            Context.Logger.OverwritingDocuments(offsets.Count(), offsets.Key);
        }

        buffer.AddRange(conflicts.Values.SelectMany(static action => action.FollowUps.Prepend(action with { FollowUps = [] })));
        await WriteBufferAsync(cancellationToken);
        conflicts.Clear(); // A second conflict means that the document has just been written by another task.
        heldBytes = 0;
    }

    private async Task WriteBufferAsync(CancellationToken cancellationToken)
    {
        if (buffer is [])
        {
            return;
        }

        conflictsSince = conflicts.Count == 0 ? Context.Time.GetTimestamp() : conflictsSince;
        foreach (var result in await writer.WriteAsync(buffer, cancellationToken))
        {
            var action = result.Action;
            if (result.ErrorType is null && action.IsPartial && conflicts.TryGetValue(action.Address, out var earlier))
            {
                conflicts[action.Address] = earlier.FollowedBy(action);
            }
            else if (result.ErrorType is null || (result.Status == 409 && (action.HasExplicitVersion || action.Operation == "create")))
            {
                conflicts.Remove(action.Address);
            }
            else if (result.Status == 409 && long.TryParse(CurrentVersion.Match(result.Reason ?? "").Groups[1].ValueSpan, out var version))
            {
                conflicts[action.Address] = action with { Version = version };
            }
            else if (result.IsMalformed)
            {
                await rejected.HandleAsync(action.Source, result.ToString(), Options.OnMalformed, SkipMalformed, cancellationToken);
            }
            else
            {
                throw new HttpRequestException($"Failed to write offset {action.Source.Offset} of {action.Source.Origin}: {result}");
            }
        }

        buffer.Clear();
        heldBytes = conflicts.Values.Sum(static action => (long)action.Size);
    }
}
