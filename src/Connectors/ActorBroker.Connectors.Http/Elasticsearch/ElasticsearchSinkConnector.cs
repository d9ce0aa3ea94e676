using System.Collections.Concurrent;
using System.Net;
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
                await RejectAsync(record, "The value is null.", onInvalid, "behavior.on.null.values=ignore", cancellationToken);
                return null;
            case null when Options.OnNull == "ignore" || record.Record.Key.Value is null:
                return null;
            case not (null or ConnectStruct or ConnectMap):
                await RejectAsync(
                    record, "The value is not an object. Check value.converter.", Options.OnMalformed, SkipMalformed, cancellationToken);
                return null;
        }

        try
        {
            return actions.Create(record);
        }
        catch (ConnectDataException error)
        {
            await RejectAsync(record, error.Message, onInvalid, "drop.invalid.message=true", cancellationToken);
            return null;
        }
    }

    private async Task RejectAsync(
        SinkRecord record, string reason, string behavior, string skipSetting, CancellationToken cancellationToken)
    {
        // The records before the one that fails the task are written, so that they are committed.
        await (behavior == "fail" ? WriteAllAsync(cancellationToken) : Task.CompletedTask);
        await rejected.HandleAsync(record, reason, behavior, skipSetting, cancellationToken);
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
        var results = new ConcurrentQueue<BulkResult>();
        var writing = writer.WriteAsync(buffer, results, cancellationToken);
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var unfinished = new HashSet<BulkAction>(buffer, ReferenceEqualityComparer.Instance);
        try
        {
            var failures = results.Where(result => !TryAccept(result)).ToList();
            unfinished.ExceptWith(results.Except(failures).Select(static result => result.Action));
            await writing;
            foreach (var failure in failures.OrderBy(static result => result.Action.Source.Offset))
            {
                await RejectAsync(failure, cancellationToken);
                unfinished.Remove(failure.Action);
            }
        }
        finally
        {
            MarkProgress(unfinished);
        }

        buffer.Clear();
        heldBytes = conflicts.Values.Sum(static action => (long)action.Size);
    }

    /// <summary>Returns false if the server has rejected the action.</summary>
    private bool TryAccept(BulkResult result)
    {
        var action = result.Action;
        if (action.IsPartial && result.Status == (int)HttpStatusCode.Created)
        {
            Context.Logger.IncompleteDocumentCreated(action.Source.Offset, action.Source.Origin);
        }

        if (result.ErrorType is null && action.IsPartial && conflicts.TryGetValue(action.Address, out var earlier))
        {
            conflicts[action.Address] = earlier.FollowedBy(action);
            return true;
        }

        if (result.ErrorType is null || (result.Status == 409 && (action.HasExplicitVersion || action.Operation == "create")))
        {
            conflicts.Remove(action.Address);
            return true;
        }

        if (result.Status == 409 && long.TryParse(CurrentVersion.Match(result.Reason ?? "").Groups[1].ValueSpan, out var version))
        {
            conflicts[action.Address] = action with { Version = version };
            return true;
        }

        return false;
    }

    private Task RejectAsync(BulkResult result, CancellationToken cancellationToken) => result.IsMalformed
        ? rejected.HandleAsync(result.Action.Source, result.ToString(), Options.OnMalformed, SkipMalformed, cancellationToken)
        : throw new HttpRequestException(
            $"Failed to write offset {result.Action.Source.Offset} of {result.Action.Source.Origin}: {result}", null,
            (HttpStatusCode)result.Status);

    /// <summary>Marks each partition's records up to its first unfinished one. A restart duplicates later generated ids.</summary>
    private void MarkProgress(HashSet<BulkAction> unfinished)
    {
        var limits = unfinished.Concat(conflicts.Values)
            .AggregateBy(static action => action.Source.Origin, long.MaxValue, static (min, action) => Math.Min(min, action.Source.Offset))
            .ToDictionary();
        foreach (var action in buffer)
        {
            if (action.Source.Offset < limits.GetValueOrDefault(action.Source.Origin, long.MaxValue))
            {
                task.MarkWritten(action.Source);
            }
            else if (action.Address.Id is null && !unfinished.Contains(action))
            {
                task.MarkUncertain(action.Source);
            }
        }
    }
}
