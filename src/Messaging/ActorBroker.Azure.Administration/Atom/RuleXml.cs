using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using ActorBroker.Azure.Administration.Settings;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using static ActorBroker.Azure.Administration.Atom.AtomXml;

namespace ActorBroker.Azure.Administration.Atom;

/// <summary>Converts between rules and their RuleDescription.</summary>
internal static class RuleXml
{
    /// <summary>The JavaScript SDK removes five characters from a value's type.</summary>
    private const string SchemaPrefix = "d6p1";

    private const string Pair = "KeyValueOfstringanyType";

    /// <summary>The only version of Azure's SQL dialect.</summary>
    private const int CompatibilityLevel = 20;

    /// <exception cref="QueueException">The description is invalid.</exception>
    public static BusRule Read(XElement description, string name, long nowMs)
    {
        RequireOnly(description, "Filter", "Action", "Name", "CreatedAt");
        var (filter, action) = (description.Child("Filter"), description.Child("Action"));
        var rule = filter is null ? new(name, SqlText.True) : filter.TypeName() switch
        {
            "TrueFilter" => new BusRule(name, SqlText.True),
            "FalseFilter" => new(name, SqlText.False),
            "SqlFilter" => new(name, ReadSql(filter)),
            "CorrelationFilter" => new(name, Correlation: ReadCorrelation(filter)),
            var type => throw QueueException.Invalid(
                $"The filter type '{type}' is not supported. Use SqlFilter, CorrelationFilter, TrueFilter or FalseFilter."),
        };
        return rule with
        {
            CreatedMs = nowMs,
            Action = action?.TypeName() switch
            {
                "SqlRuleAction" => ReadSql(action),
                "EmptyRuleAction" or null when action?.HasElements != true => null,
                var type => throw QueueException.Invalid($"The action type '{type}' is not supported. Use SqlRuleAction."),
            },
        };
    }

    public static XElement Write(BusRule rule) => Description(
        "RuleDescription",
        rule switch
        {
            { Correlation: { } match } => Typed(
                "Filter", "CorrelationFilter",
                CorrelationFields.Read(match).Select(static field => new XElement(Bus + field.Name, field.Value)),
                WritePairs("Properties", match.Properties)),
            { Sql.IsConstant: true } => WriteSql("Filter", rule.Sql.Text == SqlText.True.Text ? "TrueFilter" : "FalseFilter", rule.Sql),
            _ => WriteSql("Filter", "SqlFilter", rule.Sql!),
        },
        rule.Action is { } action ? WriteSql("Action", "SqlRuleAction", action) : Typed("Action", "EmptyRuleAction"),
        new XElement(Bus + "CreatedAt", TimeOf(rule.CreatedMs)), new XElement(Bus + "Name", rule.Name));

    private static void RequireOnly(XElement parent, params string[] names)
    {
        if (parent.Children().FirstOrDefault(child => !names.Contains(child.Name.LocalName)) is { } unknown)
        {
            throw QueueException.Invalid(
                $"{parent.Name.LocalName} cannot have the element {unknown.Name.LocalName}. It accepts {string.Join(", ", names)}.");
        }
    }

    private static SqlText ReadSql(XElement element)
    {
        RequireOnly(element, "SqlExpression", "Parameters", "CompatibilityLevel", "RequiresPreprocessing");
        return new(element.Child("SqlExpression")?.Value ?? "", ReadPairs(element.Child("Parameters")));
    }

    private static CorrelationMatch ReadCorrelation(XElement filter) =>
        filter.Children().Where(static field => field.Name.LocalName != "Properties").Aggregate(
            new CorrelationMatch(ReadPairs(filter.Child("Properties"))),
            static (match, field) => CorrelationFields.Write(match, field.Name.LocalName, field.Value));

    private static FieldTable ReadPairs(XElement? list) => list?.HasElements != true ? FieldTable.Empty : new(
    [
        .. list.Children().Select(static pair => pair.Child("Key")?.Value is { } key
            ? KeyValuePair.Create(key, ReadValue(key, pair.Child("Value")))
            : throw QueueException.Invalid($"A {Pair} needs a Key.")),
    ]);

    /// <summary>The Java SDK sends its strings without a type.</summary>
    private static object? ReadValue(string key, XElement? element)
    {
        try
        {
            return element?.Value is not { } text ? null : TypedText.Wrap(element.TypeName() switch
            {
                null or "string" => text,
                "int" => XmlConvert.ToInt32(text),
                "long" => XmlConvert.ToInt64(text),
                "double" => XmlConvert.ToDouble(text),
                "boolean" => XmlConvert.ToBoolean(text.ToLowerInvariant()),
                "dateTime" => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).UtcDateTime,
                "duration" => XmlConvert.ToTimeSpan(text),
                "guid" => XmlConvert.ToGuid(text),
                _ => throw new FormatException("The type must be string, int, long, double, boolean, dateTime, duration or guid."),
            });
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw QueueException.Invalid($"The value of '{key}' is invalid. {error.Message}");
        }
    }

    private static XElement Typed(string name, string type, params object?[] content) =>
        new(Bus + name, new XAttribute(Instance + "type", type), content);

    private static XElement WriteSql(string name, string type, SqlText sql) => Typed(
        name, type, new XElement(Bus + "SqlExpression", sql.Text), new XElement(Bus + "CompatibilityLevel", CompatibilityLevel),
        WritePairs("Parameters", sql.Parameters));

    private static XElement? WritePairs(string name, FieldTable pairs) => pairs.Count == 0 ? null : new(
        Bus + name,
        pairs.Fields.Select(static pair => new XElement(Bus + Pair, new XElement(Bus + "Key", pair.Key), WriteValue(pair.Value))));

    /// <summary>A rule that was added over AMQP can have values of other types, for which the nearest one stands.</summary>
    private static XElement WriteValue(object? value)
    {
        var (type, content) = (value is TypedText typed ? typed.Unwrap() : value) switch
        {
            null => ("string", new XAttribute(Instance + "nil", true)),
            bool flag => ("boolean", flag),
            (sbyte or byte or short or ushort or int) and var number => ("int", number),
            (uint or long) and var number => ("long", number),
            (float or double or decimal or ulong) and var number => ("double", number),
            DateTime time => ("dateTime", time),
            DateTimeOffset time => ("dateTime", time.UtcDateTime),
            TimeSpan span => ("duration", span),
            Guid id => ("guid", id),
            byte[] bytes => ("base64Binary", Convert.ToBase64String(bytes)),
            var other => ("string", (object)$"{other}"),
        };
        var schema = new XAttribute(XNamespace.Xmlns + SchemaPrefix, "http://www.w3.org/2001/XMLSchema");
        return Typed("Value", $"{SchemaPrefix}:{type}", schema, content);
    }
}
