using System.Collections.Immutable;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Catalog;

/// <summary>The streams, tables, types and persistent queries that a sequence of commands has defined.</summary>
internal sealed record SqlCatalog
{
    public static SqlCatalog Empty { get; } = new();

    public ImmutableSortedDictionary<string, SqlSource> Sources { get; private init; } = None<SqlSource>();

    public ImmutableSortedDictionary<string, SqlType> Types { get; private init; } = None<SqlType>();

    public ImmutableSortedDictionary<string, SqlPersistentQuery> Queries { get; private init; } = None<SqlPersistentQuery>();

    /// <summary>Gets the number of commands applied. It makes query ids unique.</summary>
    public long Revision { get; private init; }

    /// <summary>Gets the stream that exists whenever no command has taken its name.</summary>
    public SqlSource? BuiltIn { get; private init; }

    /// <summary>Gets the number of streams, tables and types that commands have defined.</summary>
    public int EntryCount => Sources.Values.Count(static source => !source.IsBuiltIn) + Types.Count;

    /// <summary>Returns the catalogue with another declaration of each stream and table.</summary>
    public SqlCatalog WithSources(Func<SqlSource, SqlSource> change) =>
        this with { Sources = Sources.SetItems(Sources.Select(entry => KeyValuePair.Create(entry.Key, change(entry.Value)))) };

    /// <summary>Returns the catalogue before the first command.</summary>
    public static SqlCatalog Create(SqlSource? builtIn) =>
        builtIn is null ? Empty : new() { BuiltIn = builtIn, Sources = Empty.Sources.Add(builtIn.Name, builtIn) };

    public SqlSource GetSource(string name, SqlSpan span) => Sources.GetValueOrDefault(name)
        ?? throw new SqlException($"There is no stream or table named {name}.{Advise(name)}", span);

    public IEnumerable<SqlPersistentQuery> ReadersOf(string name) =>
        Queries.Values.Where(query => query.Plan.Sources.Any(source => source.Name == name));

    public IEnumerable<SqlPersistentQuery> WritersOf(string name) => Queries.Values.Where(query => query.Plan.Sink?.Name == name);

    /// <summary>Returns the query that was created with a stream or table, unless it has been terminated.</summary>
    public SqlPersistentQuery? CreatorOf(string name) =>
        Queries.Values.FirstOrDefault(query => !query.IsInsert && (query.Plan.Sink ?? query.Plan.Inputs[0].Source).Name == name);

    /// <summary>Returns the query whose store holds a table.</summary>
    public SqlPersistentQuery? MaterializerOf(string name) => CreatorOf(name) is { Plan.IsTable: true } query ? query : null;

    public SqlCatalog Apply(SqlCommand command)
    {
        var sources = command.DroppedSource is { } dropped ? Sources.Remove(dropped) : Sources;
        sources = BuiltIn is null || sources.ContainsKey(BuiltIn.Name) ? sources : sources.Add(BuiltIn.Name, BuiltIn);
        var queries = Queries.RemoveRange(command.Terminated).ToBuilder();
        if (command.Query is { } query)
        {
            queries[query.Id] = query with { IsPaused = queries.GetValueOrDefault(query.Id)?.IsPaused ?? false };
        }

        foreach (var id in command.Paused.Concat(command.Resumed).Where(queries.ContainsKey))
        {
            queries[id] = queries[id] with { IsPaused = command.Paused.Contains(id) };
        }

        return new()
        {
            Sources = command.Source is { } source ? sources.SetItem(source.Name, source) : sources,
            Types = command.TypeName is not { } name ? Types : command.Type is { } type ? Types.SetItem(name, type) : Types.Remove(name),
            Queries = queries.ToImmutable(),
            Revision = Revision + 1,
            BuiltIn = BuiltIn,
        };
    }

    private static ImmutableSortedDictionary<string, T> None<T>() => ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    private string Advise(string name) => SqlSuggestions.DidYouMean(name, Sources.Keys) is [_, ..] suggestion
        ? suggestion
        : " If it is a topic, first declare it with CREATE STREAM.";
}
