using System.Text.RegularExpressions;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MongoDb.Client;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The name of a collection.</summary>
internal readonly record struct MongoName(string Database, string Collection)
{
    /// <summary>Splits <c>database.collection</c>. Only a collection's name can contain dots.</summary>
    public static MongoName Parse(string name) =>
        name.Split('.', 2) is [var database, var collection] ? new(database, collection) : new(name, "");

    /// <summary>Gets the text by which a snapshot is ordered. As in Debezium, the collection's name comes first.</summary>
    public string SortKey => $"{Collection} {Database}";

    public override string ToString() => $"{Database}.{Collection}";
}

/// <summary>Decides which collections are captured.</summary>
internal sealed class CollectionFilter
{
    private readonly MongoSourceOptions options;
    private readonly Func<string, bool> includesDatabase;
    private readonly Func<string, bool> includesCollection;

    public CollectionFilter(MongoSourceOptions options)
    {
        this.options = options;
        includesDatabase = NamePatterns.Filter("database", AsPatterns(options.IncludedDatabases), AsPatterns(options.ExcludedDatabases));
        includesCollection =
            NamePatterns.Filter("collection", AsPatterns(options.IncludedCollections), AsPatterns(options.ExcludedCollections));
        Target = MongoName.Parse(options.Scope == "deployment" ? "" : options.Target);
        MongoSourceSettings.Require(
            options.Scope == "deployment"
                || (Target.Database.Length > 0 && Target.Collection.Length > 0 == (options.Scope == "collection")),
            "capture.target", "Expected a database with capture.scope=database, and database.collection with capture.scope=collection.");
        Signals = options.SignalCollection.Length > 0 ? MongoName.Parse(options.SignalCollection) : null;
        MongoSourceSettings.Require(Signals is not { } signals || (signals.Collection.Length > 0 && IsInScope(signals)),
            "signal.data.collection", "Expected database.collection, within capture.scope.");
    }

    /// <summary>Gets what the stream watches. A part is empty if the stream covers all.</summary>
    public MongoName Target { get; }

    public MongoName? Signals { get; }

    /// <summary>Returns whether a collection is captured. The signal collection always is.</summary>
    public bool Captures(MongoName name) => name == Signals
        || (IsInScope(name) && CapturesDatabase(name.Database) && !name.Collection.StartsWith("system.", StringComparison.Ordinal)
            && includesCollection(name.ToString()));

    public bool CapturesDatabase(string name) => name is not ("admin" or "config" or "local") && includesDatabase(name);

    /// <summary>Returns the conditions with which the server drops the changes of other collections.</summary>
    public IEnumerable<BsonDocument> ServerConditions()
    {
        var fullName = new BsonDocument("$concat", new BsonArray { "$ns.db", ".", "$ns.coll" });
        if (Combine(options.IncludedDatabases) is { } databases)
        {
            yield return new("ns.db", databases);
        }

        if (Combine(options.ExcludedDatabases) is { } otherDatabases)
        {
            yield return new("ns.db", new BsonDocument("$not", otherDatabases));
        }

        if (Combine(options.IncludedCollections) is { } collections)
        {
            yield return new("$expr", Matches(collections));
        }

        if (Combine(options.ExcludedCollections) is { } otherCollections)
        {
            yield return new("$expr", new BsonDocument("$not", new BsonArray { Matches(otherCollections) }));
        }

        BsonDocument Matches(BsonValue pattern) => new("$regexMatch", new BsonDocument { { "input", fullName }, { "regex", pattern } });
    }

    /// <summary>Returns the captured collections in the order of their names. Views and time series have no changes to capture.</summary>
    public async Task<List<MongoName>> ListAsync(IMongoClient client, ILogger logger, CancellationToken cancellationToken)
    {
        var authorized = new ListDatabaseNamesOptions { AuthorizedDatabases = true };
        var databases = Target.Database.Length > 0
            ? [Target.Database]
            : await (await client.ListDatabaseNamesAsync(authorized, cancellationToken)).ToListAsync(cancellationToken);
        var found = new List<MongoName>();
        foreach (var database in databases.Where(name => CapturesDatabase(name) || name == Signals?.Database))
        {
            // Only this form of the command works for a user whose privileges are on single collections.
            var all = await NamesAsync(database, null);
            var plain = (await NamesAsync(database, new("type", "collection"))).ToHashSet();
            foreach (var name in all.Union(plain).Select(collection => new MongoName(database, collection)).Where(Captures))
            {
                if (plain.Contains(name.Collection))
                {
                    found.Add(name);
                }
                else
                {
                    logger.CollectionNotCaptured(name.ToString(), "view or timeseries");
                }
            }
        }

        return [.. found.OrderBy(static name => name.SortKey, StringComparer.Ordinal)];

        async Task<List<string>> NamesAsync(string database, BsonDocument? filter)
        {
            var query = new ListCollectionNamesOptions { AuthorizedCollections = true, Filter = filter ?? new BsonDocument() };
            return await (await client.GetDatabase(database).ListCollectionNamesAsync(query, cancellationToken))
                .ToListAsync(cancellationToken);
        }
    }

    private bool IsInScope(MongoName name) =>
        Target.Database.Length == 0 || name == Target || (name.Database == Target.Database && Target.Collection.Length == 0);

    private string? AsPatterns(string? list) =>
        options.MatchMode == "literal" ? string.Join(',', NamePatterns.Split(list).Select(Regex.Escape)) : list;

    private BsonRegularExpression? Combine(string? list) =>
        string.Join('|', NamePatterns.Split(AsPatterns(list)).Select(static pattern => $"(?:{pattern})")) is { Length: > 0 } patterns
            ? new($"^(?:{patterns})$", "i")
            : null;
}
