using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Chooses the database and the collection of a record.</summary>
internal sealed class NamespaceMapping
{
    private const int MaxDatabaseBytes = 63;
    private const int MaxNamespaceBytes = 255;

    private readonly MongoSinkOptions options;
    private readonly Func<string, string> collectionOf;
    private readonly bool usesFields;

    /// <param name="collectionOf">Returns the default collection of a topic.</param>
    public NamespaceMapping(MongoSinkOptions options, Func<string, string> collectionOf)
    {
        (this.options, this.collectionOf) = (options, collectionOf);
        usesFields = MongoSinkOptions.SimpleName(options.Mapper) == "FieldPathNamespaceMapper";
        var (databases, collections) =
            (Count(options.KeyDatabaseField, options.ValueDatabaseField), Count(options.KeyCollectionField, options.ValueCollectionField));
        MongoSourceSettings.Require(!usesFields || (databases + collections > 0 && databases < 2 && collections < 2), "namespace.mapper",
            "Name a field for the database, the collection or both, each in either the key or the value.");
        MongoSourceSettings.Require(options.Database.Length > 0, "database", "Missing required configuration \"database\".");
        if (Check(new(options.Database, collectionOf("topic"))) is { } problem)
        {
            throw new PluginSettingsException(Check(new(options.Database, "c")) is null ? "collection" : "database", problem);
        }

        static int Count(params string[] paths) => paths.Count(static path => path.Length > 0);
    }

    public MongoName Map(SinkDocuments record)
    {
        var name = new MongoName(
            Find(record, options.KeyDatabaseField, options.ValueDatabaseField) ?? options.Database,
            Find(record, options.KeyCollectionField, options.ValueCollectionField) ?? collectionOf(record.Record.Record.Topic));
        return name.Database != options.Database && name.Database is "admin" or "config" or "local"
            ? throw new ConnectDataException($"A record cannot choose MongoDB's own database {name.Database}.")
            : Check(name) is { } problem ? throw new ConnectDataException(problem) : name;
    }

    private static string? Check(MongoName name) =>
        name.Database.Length == 0 || name.Database.AsSpan().ContainsAny("/\\. \"$\0")
            || Encoding.UTF8.GetByteCount(name.Database) > MaxDatabaseBytes
            ? $"'{name.Database}' is not a valid name for a database."
            : name.Collection is "" or ['.', ..] || name.Collection.AsSpan().ContainsAny('$', '\0')
                || name.Collection.StartsWith("system.", StringComparison.Ordinal)
                || Encoding.UTF8.GetByteCount(name.Database) + Encoding.UTF8.GetByteCount(name.Collection) >= MaxNamespaceBytes
                    ? $"'{name.Collection}' is not a valid name for a collection."
                    : null;

    private string? Find(SinkDocuments record, string keyPath, string valuePath)
    {
        if (!usesFields || keyPath.Length + valuePath.Length == 0)
        {
            return null;
        }

        var (path, document) = keyPath.Length > 0 ? (keyPath, record.Key) : (valuePath, record.Value);
        var value = document?.GetValue(path, null)
            ?? path.Split('.').Aggregate<string,
            BsonValue?>(document, static (parent, name) => (parent as BsonDocument)?.GetValue(name, null));
        return value is BsonString || !options.RequiresNameFields
            ? (value as BsonString)?.Value
            : throw new ConnectDataException($"The record has no string at {path} to name its database or collection.");
    }
}
