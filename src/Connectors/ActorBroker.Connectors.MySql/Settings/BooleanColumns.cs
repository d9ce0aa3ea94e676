using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Ddl;

namespace ActorBroker.Connectors.MySql.Settings;

/// <summary>Debezium's TinyIntOneToBooleanConverter, with which a BOOL column is a boolean in snapshots too.</summary>
internal sealed class BooleanColumns(MySqlCdcOptions options)
{
    private const string ClassName = "io.debezium.connector.binlog.converters.TinyIntOneToBooleanConverter";
    private const string OlderClassName = "io.debezium.connector.mysql.converters.TinyIntOneToBooleanConverter";

    private readonly (NamePatterns Selector, bool ChecksLength)[] rules =
        [.. options.Converters.Select(alias => Parse(alias, options.ConverterSettings))];

    /// <summary>Returns the column with the type that its field is derived from.</summary>
    public MySqlColumn Apply(MySqlColumn column, string id) => column.Type.Kind == MySqlTypeKind.TinyInt
        && rules.Any(rule => (!rule.ChecksLength || column.Length == 1) && (rule.Selector.IsEmpty || rule.Selector.Matches(id)))
            ? column with { TypeName = "BOOLEAN" }
            : column;

    private static (NamePatterns, bool) Parse(string alias, Dictionary<string, string> settings)
    {
        if (settings.GetValueOrDefault($"{alias}.type") is not (ClassName or OlderClassName))
        {
            throw new PluginSettingsException(
                "converters", $"{alias}.type supports only {ClassName}. For other types, use a transform such as Cast.");
        }

        return bool.TryParse(settings.GetValueOrDefault($"{alias}.length.checker", "true"), out var checksLength)
            ? (new($"{alias}.selector", settings.GetValueOrDefault($"{alias}.selector")), checksLength)
            : throw new PluginSettingsException($"{alias}.length.checker", "Expected true or false.");
    }
}
