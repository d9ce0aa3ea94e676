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

    private readonly List<BulkAction> _buffer = [];
    private readonly HashSet<(string Index, bool IsMapped)> _prepared = [];

    /// <summary>Each document's last action, if it had a conflict, with the version that overwrites the document.</summary>
    private readonly Dictionary<DocumentAddress, BulkAction> _conflicts = [];
    private BulkActionFactory _actions = null!;
    private BulkWriter _writer = null!;
    private SinkTaskContext _task = null!;
    private RejectedRecords _rejected = null!;
    private SearchClient? _client;
    private long _heldBytes;
    private long _bufferedSince;
    private long _conflictsSince;

    [GeneratedRegex(@"current version \[(\d+)\]", RegexOptions.RightToLeft)]
    private static partial Regex CurrentVersion { get; }

    /// <summary>An action is in memory four times: as consumed bytes, record, document and request.</summary>
    private bool IsFull => _buffer.Count + _conflicts.Count >= Options.MaxBufferedRecords || _heldBytes >= Context.BufferLimitBytes / 4;

    public override Task ValidateAsync(CancellationToken cancellationToken) => _client!.CheckConnectionAsync(cancellationToken);

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (_task, _rejected) = (task, new(Context, task));
        return default;
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (_conflicts.Count > 0 && (records.Count == 0 || Context.Time.GetElapsedTime(_conflictsSince) >= MaxConflictAge))
        {
            await WriteAllAsync(cancellationToken);
        }

        _bufferedSince = _buffer is [] ? Context.Time.GetTimestamp() : _bufferedSince;
        foreach (var record in records)
        {
            if (await ConvertAsync(record, cancellationToken) is { } action)
            {
                await PrepareIndexAsync(action, cancellationToken);
                _buffer.Add(action);
                _heldBytes += action.Size;
                if (IsFull)
                {
                    await WriteAllAsync(cancellationToken);
                }
            }
        }

        if (_buffer.Count >= Options.BatchSize || Context.Time.GetElapsedTime(_bufferedSince) + IdleWriteInterval >= Options.Linger)
        {
            await WriteBufferAsync(cancellationToken);
        }
    }

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken) =>
        new(WriteAllAsync(cancellationToken));

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        _buffer.RemoveAll(action => partitions.Contains(action.Source.Origin));
        foreach (var action in _conflicts.Values.Where(action => partitions.Contains(action.Source.Origin)))
        {
            _conflicts.Remove(action.Address);
        }

        return default;
    }

    public override ValueTask DisposeAsync()
    {
        _client?.Dispose();
        return base.DisposeAsync();
    }

    protected override void Configure()
    {
        _actions = new(Options);
        _client = new(Options, Context);
        _writer = new(_client, Options);
    }

    private async ValueTask<BulkAction?> ConvertAsync(SinkRecord record, CancellationToken cancellationToken)
    {
        var onInvalid = Options.DropInvalid ? "warn" : "fail";
        switch (record.Record.Value.Value)
        {
            case null when Options.OnNull == "fail":
                await _rejected.HandleAsync(record, "The value is null.", onInvalid, "behavior.on.null.values=ignore", cancellationToken);
                return null;
            case null when Options.OnNull == "ignore" || record.Record.Key.Value is null:
                return null;
            case not (null or ConnectStruct or ConnectMap):
                await _rejected.HandleAsync(
                    record, "The value is not an object. Check value.converter.", Options.OnMalformed, SkipMalformed, cancellationToken);
                return null;
        }

        try
        {
            return _actions.Create(record);
        }
        catch (ConnectDataException error)
        {
            await _rejected.HandleAsync(record, error.Message, onInvalid, "drop.invalid.message=true", cancellationToken);
            return null;
        }
    }

    private async ValueTask PrepareIndexAsync(BulkAction action, CancellationToken cancellationToken)
    {
        var (index, schema) = (action.Address.Index, _actions.MappedSchemaOf(action.Source.Record));
        if (!_prepared.Contains((index, schema is not null)))
        {
            await _client!.PrepareAsync(index, _actions.IsDataStream, schema, cancellationToken);
            if (_prepared.Count == MaxKnownIndices)
            {
                _prepared.Clear();
            }

            _prepared.Add((index, schema is not null));
        }
    }

    private async Task WriteAllAsync(CancellationToken cancellationToken)
    {
        await WriteBufferAsync(cancellationToken);
        foreach (var offsets in _conflicts.Values.GroupBy(static action => action.Source.Origin, static action => action.Source.Offset))
        {
            // The commit fails if the partition has a new owner, whose newer documents must stay.
            await _task.CommitAsync(offsets.Key, new(offsets.Min(), ""), cancellationToken);
            Context.Logger.OverwritingDocuments(offsets.Count(), offsets.Key);
        }

        _buffer.AddRange(_conflicts.Values);
        await WriteBufferAsync(cancellationToken);
        _conflicts.Clear(); // A second conflict means that the document has just been written by another task.
        _heldBytes = 0;
    }

    private async Task WriteBufferAsync(CancellationToken cancellationToken)
    {
        if (_buffer is [])
        {
            return;
        }

        _conflictsSince = _conflicts.Count == 0 ? Context.Time.GetTimestamp() : _conflictsSince;
        foreach (var result in await _writer.WriteAsync(_buffer, cancellationToken))
        {
            var action = result.Action;
            if (result.ErrorType is null || (result.Status == 409 && (action.HasExplicitVersion || action.Operation == "create")))
            {
                _conflicts.Remove(action.Address);
            }
            else if (result.Status == 409 && long.TryParse(CurrentVersion.Match(result.Reason ?? "").Groups[1].ValueSpan, out var version))
            {
                _conflicts[action.Address] = action with { Version = version };
            }
            else if (result.IsMalformed)
            {
                await _rejected.HandleAsync(action.Source, result.ToString(), Options.OnMalformed, SkipMalformed, cancellationToken);
            }
            else
            {
                throw new HttpRequestException($"Failed to write offset {action.Source.Offset} of {action.Source.Origin}: {result}");
            }
        }

        _buffer.Clear();
        _heldBytes = _conflicts.Values.Sum(static action => (long)action.Size);
    }
}
