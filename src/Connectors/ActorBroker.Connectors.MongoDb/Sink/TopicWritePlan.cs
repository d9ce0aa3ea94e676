using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Bson;
using MongoDB.Driver;
using static ActorBroker.Connectors.MongoDb.Sink.DocumentWrites;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Turns the records of a topic into writes.</summary>
internal sealed class TopicWritePlan
{
    private const string IdAdder = "DocumentIdAdder";

    private readonly TimeProvider time;
    private readonly PositionIds positions;
    private readonly UnavailableValue placeholder;
    private readonly NamespaceMapping namespaces;
    private readonly ChangeHandlers? handler;
    private readonly DocumentIdStrategy? ids;
    private readonly string model;
    private readonly Action<SinkDocuments>[] beforeId = [];
    private readonly Action<SinkDocuments>[] afterId = [];

    /// <exception cref="PluginSettingsException">The settings are invalid.</exception>
    public TopicWritePlan(MongoSinkOptions options, PositionIds positions, PluginContext context, Func<string, string>? collectionOf = null)
    {
        (Options, time, placeholder, this.positions) = (options, context.Time, new(options.Placeholder), positions);
        namespaces = new(options, collectionOf ?? (topic => options.Collection.Length > 0 ? options.Collection : topic));
        model = MongoSinkOptions.SimpleName(options.WriteModel);
        MongoSourceSettings.Require(
            IsTimeSeries || options is { MetaField: "", Granularity: "", ExpireAfterSeconds: 0 }, "timeseries.timefield",
            "The other time series settings need this one.");
        UnusedSinkSettings.Warn(options, context);
        if (options.Handler.Length > 0)
        {
            // Changes would be written with the fields that the chain was meant to remove.
            MongoSourceSettings.Require(!options.Chain.Any(static step => step.EndsWith("ValueProjector", StringComparison.Ordinal)),
                "post.processor.chain", "Post-processors do not run with a change.data.capture.handler. Exclude the fields in the source.");
            handler = new(options, positions, context.Logger);
            return;
        }

        ids = new(options, positions);
        MongoSourceSettings.Require(!options.DeletesOnNull || ids.UsesKey, "delete.on.null.values",
            "A tombstone has only a key. Set document.id.strategy to FullKeyStrategy, PartialKeyStrategy or ProvidedInKeyStrategy.");
        var steps = options.Chain.Select(MongoSinkOptions.SimpleName).ToList();
        var position = Math.Max(0, steps.IndexOf(IdAdder));
        beforeId = [.. steps[..position].Select(step => DocumentProcessors.Create(step, options))];
        afterId =
        [
            .. steps[position..].Where(static step => step != IdAdder).Select(step => DocumentProcessors.Create(step, options)),
            .. IsTimeSeries && options.ConvertsTime ? [DocumentProcessors.ConvertTime(options)] : Array.Empty<Action<SinkDocuments>>(),
        ];
    }

    public MongoSinkOptions Options { get; }

    public bool IsTimeSeries => Options.TimeField.Length > 0;

    private bool UsesBusinessKey => model.Contains("BusinessKey", StringComparison.Ordinal);

    /// <exception cref="ConnectDataException">The record cannot be written.</exception>
    public (MongoName Name, WriteModel<BsonDocument>[] Writes) Map(SinkRecord record)
    {
        if (handler is not null && record.Record.Value.Value is null)
        {
            return (default, []);
        }

        var documents = new SinkDocuments(record, placeholder, handler is null ? 1 : 2);
        return (namespaces.Map(documents), handler?.Map(documents) ?? [MapValue(documents)]);
    }

    private static IEnumerable<BsonElement> Flatten(BsonDocument document, string prefix) => document.SelectMany(field =>
        field.Value is BsonDocument { ElementCount: > 0 } nested
            ? Flatten(nested, $"{prefix}{field.Name}.") : [new(prefix + field.Name, field.Value)]);

    private WriteModel<BsonDocument> MapValue(SinkDocuments record)
    {
        Array.ForEach(beforeId, step => step(record));
        if (record.Value is not { } value)
        {
            var byFields = UsesBusinessKey || Options.DeleteModel.Contains("BusinessKey", StringComparison.Ordinal);
            return Options.DeletesOnNull ? Delete(byFields ? BusinessKey(ids!.IdOf(record)) : ById(ids!.IdOf(record)))
                : model == "DeleteOneDefaultStrategy" ? DeleteByKey(record)
                : throw new ConnectDataException("The record is a tombstone. Set delete.on.null.values=true, or drop it with a Filter.");
        }

        if (Options.OverwritesId || !value.Contains(Id))
        {
            value[Id] = ids!.IdOf(record);
        }

        Array.ForEach(afterId, step => step(record));
        if (model == "InsertOneDefaultStrategy" || (model == "DefaultWriteModelStrategy" && IsTimeSeries))
        {
            // A post-processor can have removed the id.
            return Insert(value.Contains(Id) ? value : value.Add(Id, positions.ObjectIdOf(record.Record)), record);
        }

        if (model == "DeleteOneDefaultStrategy")
        {
            return DeleteByKey(record);
        }

        var id = value.GetValue(Id, null) ?? throw new ConnectDataException("A post-processor removed or renamed the _id.");
        var match = UsesBusinessKey ? BusinessKey(id) : ById(id);
        var isUpdate = model.StartsWith("Update", StringComparison.Ordinal);
        if (isUpdate || UsesBusinessKey)
        {
            value.Remove(Id);
        }

        return isUpdate ? Update(match, Operators(Available(value, record)), isUpsert: true)
            : model == "DeleteOneBusinessKeyStrategy" ? Delete(match)
            : Replace(match, value, record);
    }

    private static WriteModel<BsonDocument> DeleteByKey(SinkDocuments record) => record.Key is { } key
        ? Delete(key.Contains(Id) ? key : ById(key))
        : throw new ConnectDataException("The record has no key, so it names no document to delete.");

    private BsonDocument BusinessKey(BsonValue id) => id is not BsonDocument key
        ? throw new ConnectDataException("A business key must be a document. Use PartialValueStrategy, PartialKeyStrategy or "
            + "FullKeyStrategy, and set document.id.strategy.overwrite.existing=true if values have an _id.")
        : ids!.IsPartial ? Flatten(key, "").Aggregate(new BsonDocument(), static (all, path) => all.Set(path.Name, path.Value)) : key;

    private BsonDocument Operators(BsonDocument fields)
    {
        if (!model.Contains("Timestamp", StringComparison.Ordinal))
        {
            return new("$set", fields);
        }

        var now = new BsonDateTime(time.GetUtcNow().ToUnixTimeMilliseconds());
        fields.Remove("_insertedTS");
        return new() { { "$set", fields.Set("_modifiedTS", now) }, { "$setOnInsert", new BsonDocument("_insertedTS", now) } };
    }
}
