using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Client;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Writes a task's batches in order. Only a record that is itself rejected is reported; the others are written.</summary>
internal sealed class MongoBatchWriter(
    MongoEndpoint endpoint, Func<string, TopicWritePlan> planOf, SinkTaskContext task, PluginContext context)
    : IDisposable
{
    private const int MaxKnownSeries = 10_000;

    private readonly MongoConnection connection = endpoint.Open();
    private readonly HashSet<MongoName> knownSeries = [];
    private readonly Queue<PendingRecord> pending = [];
    private long requests;

    private MongoWriteSender Sender => field ??= new(connection);

    public async Task WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        pending.Clear();
        try
        {
            foreach (var record in records)
            {
                var plan = planOf(record.Record.Topic);
                try
                {
                    var (name, writes) = plan.Map(record);
                    pending.Enqueue(new(record, plan, name, writes) { Remaining = writes.Length });
                }
                catch (ConnectDataException error)
                {
                    await FlushAsync(cancellationToken);
                    await RejectAsync(record, plan, error, cancellationToken);
                    task.MarkWritten(record);
                }
            }

            await FlushAsync(cancellationToken);
        }
        catch (Exception error) when (MongoErrors.IsTransient(error) && !cancellationToken.IsCancellationRequested)
        {
            throw new RetriableConnectException(endpoint.Describe(error), error);
        }
        catch (MongoException error)
        {
            throw new IOException(endpoint.Describe(error), error);
        }
    }

    public void Dispose() => connection.Dispose();

    private async Task<bool> IsStoredAsync(MongoName name, BsonDocument document, CancellationToken cancellationToken)
    {
        var collection = connection.Client.GetDatabase(name.Database).GetCollection<BsonDocument>(name.Collection)
            .WithReadPreference(ReadPreference.Primary);
        var same = new BsonDocument
        {
            { DocumentWrites.Id, new BsonDocument("$eq", document.GetValue(DocumentWrites.Id, BsonNull.Value)) },
        };
        var stored = await collection.Find(same).FirstOrDefaultAsync(cancellationToken);
        return stored?.ElementCount == document.ElementCount
            && document.All(field => field.Value.Equals(stored.GetValue(field.Name, null)));
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        var collections = pending.Where(static record => record.Remaining > 0).ToLookup(static record => record.Name);
        foreach (var collection in collections)
        {
            await PrepareAsync(collection.Key, collection.First().Plan, cancellationToken);
        }

        // Collections with the same settings share their requests.
        foreach (var group in collections.GroupBy(static collection => collection.First().Plan))
        {
            var plan = group.Key;
            var writes = group.SelectMany(static collection => collection)
                .SelectMany(static record => record.Writes.Select(write => (record, write))).ToArray();
            var maxCount = plan.Options.MaxBatchSize > 0 ? Math.Min(plan.Options.MaxBatchSize, writes.Length) : writes.Length;
            for (var (next, count) = (0, maxCount); next < writes.Length;)
            {
                var (done, needsSingleWrite) = await SendAsync(new(writes, next, Math.Min(writes.Length - next, count)), cancellationToken);

                // The router can blame an earlier write than the one that moves a document, so the requests grow again gradually.
                (next, count) = (next + done, needsSingleWrite ? 1 : Math.Min(count * 2, maxCount));
                if (plan.Options.RateLimitRequests > 0 && ++requests % plan.Options.RateLimitRequests == 0)
                {
                    await Task.Delay(plan.Options.RateLimitDelay, context.Time, cancellationToken);
                }
            }
        }

        MarkWritten();
    }

    /// <returns>The number of writes that were applied or skipped, and whether the next one needs a separate request.</returns>
    private async Task<(int Done, bool NeedsSingleWrite)> SendAsync(
        ArraySegment<(PendingRecord Record, WriteModel<BsonDocument> Write)> writes, CancellationToken cancellationToken)
    {
        await task.ConfirmLeaseAsync(cancellationToken);
        var (count, rejection) =
            await Sender.SendAsync([.. writes.Select(static each => new AddressedWrite(each.Record.Name, each.Write))], cancellationToken);
        foreach (var (applied, _) in writes[..count])
        {
            applied.Remaining--;
        }

        MarkWritten();

        // A write that moves a document to another shard is an invalid option unless it is the only one in its request.
        if (rejection is null || (rejection.Code == MongoErrors.InvalidOptions && writes.Count > 1))
        {
            return (count, rejection is not null);
        }

        // A repeated insert has found its own document. So has a repeated upsert whose filter has the old shard key.
        var (record, write) = writes[count];
        var document = (write as InsertOneModel<BsonDocument>)?.Document ?? (write as ReplaceOneModel<BsonDocument>)?.Replacement;
        if (rejection.Code != MongoErrors.DuplicateKey || document is null
            || !await IsStoredAsync(record.Name, document, cancellationToken))
        {
            var cause =
                new ConnectDataException($"MongoDB rejected the write to {record.Name} with code {rejection.Code}: {rejection.Message}");
            await RejectAsync(record.Record, record.Plan, cause, cancellationToken);
        }

        var skipped = record.Remaining;
        record.Remaining = 0;
        return (count + skipped, false);
    }

    private void MarkWritten()
    {
        while (pending.TryPeek(out var first) && first.Remaining == 0)
        {
            task.MarkWritten(pending.Dequeue().Record);
        }
    }

    private async ValueTask RejectAsync(
        SinkRecord record, TopicWritePlan plan, ConnectDataException cause, CancellationToken cancellationToken)
    {
        var workerTolerates =
            "all".Equals(context.ConnectorSettings.GetValueOrDefault("errors.tolerance")?.Trim(), StringComparison.OrdinalIgnoreCase);
        switch (plan.Options.Tolerance)
        {
            case "none" when workerTolerates:
                throw new PermanentConnectException($"Failed to write the record at offset {record.Offset} of {record.Origin}, "
                    + $"and mongo.errors.tolerance is none: {cause.Message}", cause);
            case "all" or "data" when !workerTolerates:
                context.Logger.MongoRecordSkipped(record.Offset, record.Origin.ToString(), cause.Message);
                break;
            default:
                await task.ReportAsync(record, cause, cancellationToken);
                break;
        }
    }

    private async Task PrepareAsync(MongoName name, TopicWritePlan plan, CancellationToken cancellationToken)
    {
        if (plan.IsTimeSeries && !knownSeries.Contains(name))
        {
            await CreateSeriesAsync(connection.Client.GetDatabase(name.Database), name, plan.Options, cancellationToken);
            if (knownSeries.Count == MaxKnownSeries)
            {
                knownSeries.Clear();
            }

            knownSeries.Add(name);
        }
    }

    private static async Task CreateSeriesAsync(
        IMongoDatabase database, MongoName name, MongoSinkOptions options, CancellationToken cancellationToken)
    {
        var series = new BsonDocument
        {
            { "timeField", options.TimeField },
            { "metaField", options.MetaField, options.MetaField.Length > 0 },
            { "granularity", options.Granularity, options.Granularity.Length > 0 },
        };
        var create = new BsonDocument
        {
            { "create", name.Collection },
            { "timeseries", series },
            { "expireAfterSeconds", options.ExpireAfterSeconds, options.ExpireAfterSeconds > 0 },
        };
        try
        {
            await database.RunCommandAsync<BsonDocument>(create, ReadPreference.Primary, cancellationToken);
        }
        catch (MongoCommandException error) when (error.Code is MongoErrors.NamespaceExists or MongoErrors.Unauthorized)
        {
            var filter = new BsonDocument { { "name", name.Collection }, { "type", "timeseries" } };
            var found = await database.ListCollectionNamesAsync(new() { Filter = filter }, cancellationToken);
            if (!await found.AnyAsync(cancellationToken))
            {
                throw new PluginSettingsException(
                    "timeseries.timefield", $"{name} is not a time series, and cannot be created: {error.CodeName}.");
            }
        }
    }

    private sealed record PendingRecord(SinkRecord Record, TopicWritePlan Plan, MongoName Name, WriteModel<BsonDocument>[] Writes)
    {
        /// <summary>Gets or sets the number of its writes that are neither applied nor skipped.</summary>
        public int Remaining { get; set; }
    }
}
