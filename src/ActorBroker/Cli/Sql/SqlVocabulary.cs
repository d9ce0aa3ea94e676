using System.Text.Json.Serialization;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Cli.Sql;

/// <summary>The names that the user may see, as the service's <c>/completions</c> route returns them.</summary>
internal sealed record SqlVocabulary(IReadOnlyList<string> Topics, IReadOnlyList<SqlKnownSource> Sources)
{
    public IReadOnlyList<string> Functions { get; init; } = [];

    /// <summary>Returns whether a statement may call a user-defined function, which only the service has.</summary>
    public bool NamesUserFunction(SqlStatement statement) =>
        Functions.Except(SqlLocalEngine.FunctionNames).Any(name => statement.Text.Contains(name, StringComparison.OrdinalIgnoreCase));

    public bool Declares(SqlName name) => Sources.Any(source => source.Name == name.Value);
}

internal sealed record SqlKnownSource(string Name, IReadOnlyList<SqlKnownColumn> Columns);

internal sealed record SqlKnownColumn([property: JsonPropertyName("name")] string Name, [property: JsonPropertyName("type")] string Type);
