using System.Collections.Immutable;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Engine.Catalog;

namespace ActorBroker.Sql.Commands;

/// <summary>The result of replaying the command topic up to a position.</summary>
internal sealed record SqlLogState : ITopicState<SqlLogState>
{
    private const int MaxHistory = 1000;

    public LogTerm Term { get; init; }

    /// <summary>Gets the offset of the next command.</summary>
    public long Position { get; init; }

    public SqlCatalog Catalog { get; init; } = SqlCatalog.Empty;

    /// <summary>Gets the entry that created or last replaced each query.</summary>
    public ImmutableDictionary<string, SqlLogEntry> Deployments { get; private init; } = [];

    /// <summary>Gets the internal topics of each terminated query.</summary>
    public ImmutableDictionary<string, IReadOnlyList<string>> Terminated { get; private init; } = [];

    public ImmutableDictionary<string, string> SourceAuthors { get; private init; } = [];

    public ImmutableDictionary<string, string> TypeAuthors { get; private init; } = [];

    public ImmutableDictionary<string, string> SystemProperties { get; private init; } = [];

    public ImmutableList<(string Principal, SqlCommandResult Result)> History { get; private init; } = [];

    /// <summary>Gets the number of records that could not be applied.</summary>
    public int Skipped { get; init; }

    public SqlLogState Restart(LogTerm term) => new() { Term = term, Catalog = SqlCatalog.Create(Catalog.BuiltIn) };

    /// <exception cref="FormatException">The command is damaged, or is of a later release.</exception>
    public SqlLogState Apply(SqlLogEntry entry, long offset)
    {
        var command = entry.Command is null ? null : SqlCommand.FromJson(entry.Command);
        var result = command is null
            ? new SqlCommandResult("cluster/properties/alter", "The property applies to new queries.", offset, null)
            : new SqlCommandResult(command.Id, command.Message, offset, command.Query?.Id);
        var next = command is null
            ? this with { SystemProperties = SqlProperties.Merge(SystemProperties, entry.Properties) }
            : Apply(command, entry);
        var recent = History.Count < MaxHistory ? History : History.RemoveAt(0);
        return next with { History = recent.Add((entry.Principal, result)) };
    }

    /// <summary>Assigns a new object to its author. Replacing an object does not change its author.</summary>
    private static ImmutableDictionary<string, string> Track(
        ImmutableDictionary<string, string> authors, string? name, Func<string, bool> exists, string principal) =>
        name is null ? authors : exists(name) ? authors.SetItem(name, authors.GetValueOrDefault(name, principal)) : authors.Remove(name);

    private SqlLogState Apply(SqlCommand command, SqlLogEntry entry)
    {
        var catalog = Catalog.Apply(command);
        var stopped = Deployments.Keys.Where(id => !catalog.Queries.ContainsKey(id)).ToList();
        var deployments = Deployments.RemoveRange(stopped);
        var terminated = Terminated.SetItems(stopped.ToDictionary(static id => id, id => Deployments[id].InternalTopics));
        return this with
        {
            Catalog = catalog,
            Deployments = command.Query is null ? deployments : deployments.SetItem(command.Query.Id, entry),
            Terminated = command.Query is null ? terminated : terminated.Remove(command.Query.Id),
            SourceAuthors =
                Track(SourceAuthors, command.Source?.Name ?? command.DroppedSource, _ => command.Source is not null, entry.Principal),
            TypeAuthors = Track(TypeAuthors, command.TypeName, catalog.Types.ContainsKey, entry.Principal),
        };
    }
}
