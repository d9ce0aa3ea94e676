using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>
/// Reads collections again between the stream's batches. A chunk is read at the cluster time of the stream's position, so it is
/// never older than a delivered change, and the connector writes no watermarks.
/// </summary>
internal sealed class MongoIncrementalSnapshot(MongoCapture capture)
{
    private const int MaxChunkBytes = 16 << 20;

    private readonly IncrementalQueue queue = capture.Offset.Incremental;
    private readonly ExtendedJsonWriter json = new(JsonDialect.Update);

    public Task HandleSignalAsync(RawDocument document, CancellationToken cancellationToken)
    {
        var (id, type, data) = (document["_id"u8], document["type"u8].Text, document["data"u8]);
        var text = data.Type == BsonType.Document ? json.Write(data) : data.Text;
        return HandleSignalAsync(id.Exists ? json.Write(id) : "", type, text, cancellationToken);
    }

    /// <summary>Handles the new records of the signal topic, and returns whether the offset changed.</summary>
    public async Task<bool> ReadSignalTopicAsync(CancellationToken cancellationToken)
    {
        if (!capture.Signals.IsDue)
        {
            return false;
        }

        var before = capture.Offset.SignalPosition;
        var (rows, position) = await capture.Signals.ReadAsync(before, cancellationToken);
        foreach (var row in rows)
        {
            await HandleSignalAsync($"{row[0]}", $"{row[1]}", $"{row[2]}", cancellationToken);
        }

        capture.Offset.SignalPosition = position;
        return position != before;
    }

    private async Task HandleSignalAsync(string name, string type, string data, CancellationToken cancellationToken)
    {
        // Debezium's watermarks can still be in the oplog after a move.
        if (type.StartsWith("snapshot-window-", StringComparison.Ordinal))
        {
            return;
        }

        try
        {
            var signal = SnapshotSignal.Parse(data);
            capture.Logger.MongoSignalReceived(name, type, signal.Message);
            if (await ApplyAsync(type, signal, cancellationToken) is { } problem)
            {
                capture.Logger.MongoSignalIgnored(name, problem);
            }
        }
        catch (Exception error) when (error is JsonException or PluginSettingsException)
        {
            capture.Logger.MongoSignalIgnored(name, error.Message);
        }
    }

    /// <summary>Reads at least one chunk if any is due, and more until the stream has its next response.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadUntilAsync(Task response, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var isFirst = true; (isFirst || !response.IsCompleted) && capture.Offset.Transaction is null && queue.Active is { } request;)
        {
            isFirst = false;
            var chunk = await ReadChunkAsync(request, cancellationToken);
            var collection = capture.Find(MongoName.Parse(request.Table));
            var source = collection is null ? null : capture.Records.SnapshotSource(collection, "incremental");
            foreach (var (index, (id, documents)) in chunk.Groups.Index())
            {
                documents.ForEach(document => capture.AddRead(collection!, document, document["_id"u8], source!));
                queue.LastKey = Bounds(id, chunk.MaxKey);
                if (capture.Records.IsFull && index < chunk.Groups.Count - 1)
                {
                    yield return capture.TakeBatch();
                }
            }

            if (chunk.IsLast)
            {
                queue.Remove(other => ReferenceEquals(other, request));
            }

            yield return capture.TakeBatch();
        }
    }

    private static string[] Bounds(RawElement last, RawElement max) =>
        [RawDocument.Of([last]).ToBase64(), RawDocument.Of([max]).ToBase64()];

    private async Task<string?> ApplyAsync(string type, SnapshotSignal signal, CancellationToken cancellationToken)
    {
        var patterns = signal.Tables();
        switch (type)
        {
            case "execute-snapshot" when signal.Type?.ToLowerInvariant() is not (null or "incremental" or "blocking"):
                return "The type of the snapshot must be incremental.";
            case "execute-snapshot":
                var names = (await capture.ListCollectionsAsync(cancellationToken)).Select(static name => name.ToString())
                    .Where(patterns.Matches).OrderBy(patterns.IndexOf).ToList();
                names.ForEach(name => queue.Add(signal.RequestFor(name)));
                return names.Count == 0 ? "No captured collection matches data-collections." : null;
            case "stop-snapshot":
                queue.Remove(request => patterns.IsEmpty || patterns.Matches(request.Table));
                return null;
            case "pause-snapshot" or "resume-snapshot":
                queue.IsPaused = type == "pause-snapshot";
                return null;
            default:
                return type == "log" ? null : "The type must be execute-snapshot, stop-snapshot, pause-snapshot, resume-snapshot or log.";
        }
    }

    private async Task<Chunk> ReadChunkAsync(IncrementalRequest request, CancellationToken cancellationToken)
    {
        var name = MongoName.Parse(request.Table);
        try
        {
            if (capture.Find(name) is null)
            {
                throw new ConnectDataException("The collection is not captured.");
            }

            // A token can be one tick ahead of the last write, and the server rejects a time in its future.
            var now = await capture.Connection.GetOperationTimeAsync(cancellationToken);
            var time = capture.Offset.Time > 0 ? Math.Min(capture.Offset.Time, now) : now;
            var reader = new PointInTimeReader(capture.Connection, name, time);
            var (last, max) = queue.LastKey is [var from, var to]
                ? (RawDocument.FromBase64(from)["_id"u8], RawDocument.FromBase64(to)["_id"u8])
                : (default, await FindMaxKeyAsync(reader, cancellationToken));
            var filter = string.IsNullOrWhiteSpace(request.Filter) ? [] : BsonCodec.Parse(request.Filter, "The condition");
            var scan = new FindOptions<BsonDocument, RawDocument>
            {
                Sort = MongoSnapshot.ById,
                Hint = MongoSnapshot.ById,
                Min = last.Exists ? RawDocument.Of([last]).ToDriver() : null,
                Projection = new RawProjection(null),

                // The scan also reads the last delivered document, and the one that shows where the chunk's last id ends.
                BatchSize = int.CreateSaturating(capture.Options.ChunkSize + 2L),
            };
            var chunk = max.Exists
                ? await reader.FindAsync(filter, scan, cursor => FillChunkAsync(cursor, last, max, cancellationToken), cancellationToken)
                : new([], max, IsLast: true);
            if (chunk.IsLast)
            {
                capture.Logger.CollectionReadAgain(request.Table);
            }

            return chunk;
        }
        catch (Exception error)
            when (error is ConnectDataException or FormatException or MongoCommandException && !MongoErrors.IsTransient(error))
        {
            capture.Logger.CollectionAbandoned(request.Table, error.Message);
            return new([], default, IsLast: true);
        }
    }

    private static async Task<RawElement> FindMaxKeyAsync(PointInTimeReader reader, CancellationToken cancellationToken)
    {
        var last = await reader.FindAsync(
            [], MongoSnapshot.MaxKeyQuery, cursor => cursor.FirstOrDefaultAsync(cancellationToken), cancellationToken);
        return last["_id"u8];
    }

    private async Task<Chunk> FillChunkAsync(
        IAsyncCursor<RawDocument> cursor, RawElement last, RawElement max, CancellationToken cancellationToken)
    {
        List<IdGroup> groups = [];
        var bytes = 0L;
        await foreach (var group in IdGroups.ReadAsync(cursor, last, max, cancellationToken))
        {
            groups.Add(group);
            bytes += group.Documents.Sum(static document => (long)document.Bytes.Length);
            if (groups.Count >= capture.Options.ChunkSize || bytes >= MaxChunkBytes)
            {
                return new(groups, max, IsLast: IdGroups.AreEqual(group.Id, max));
            }
        }

        return new(groups, max, IsLast: true);
    }

    /// <param name="MaxKey">The largest id when the collection's snapshot started. Later documents arrive through the stream.</param>
    private sealed record Chunk(List<IdGroup> Groups, RawElement MaxKey, bool IsLast);
}
