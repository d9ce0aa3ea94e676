using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorBroker.Connect;

/// <summary>One property of an options class: its description, and the parser of its values.</summary>
internal sealed class OptionDefinition
{
    private static readonly Dictionary<Type, string> TypeNames = new()
    {
        [typeof(string)] = "STRING",
        [typeof(bool)] = "BOOLEAN",
        [typeof(short)] = "SHORT",
        [typeof(int)] = "INT",
        [typeof(long)] = "LONG",
        [typeof(double)] = "DOUBLE",
        [typeof(TimeSpan)] = "LONG",
        [typeof(IReadOnlyList<string>)] = "LIST",
        [typeof(IReadOnlyDictionary<string, string>)] = "STRING",
    };

    private readonly Type type;

    public OptionDefinition(PropertyInfo property, SettingAttribute attribute, object defaults)
    {
        type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        if (!property.CanWrite || !TypeNames.TryGetValue(type.IsEnum ? typeof(string) : type, out var typeName))
        {
            throw new NotSupportedException(
                $"{property.DeclaringType}.{property.Name} cannot be a setting. It needs an init accessor, and its type must be string, "
                + "bool, short, int, long, double, TimeSpan, an enum, IReadOnlyList<string> or IReadOnlyDictionary<string, string>.");
        }

        Property = property;
        Attribute = attribute;
        TypeName = attribute.Secret ? "PASSWORD" : typeName;
        IsRequired = property.IsDefined(typeof(RequiredMemberAttribute));
        Default = IsRequired || IsPrefix ? null : Format(property.GetValue(defaults));
        AllowedValues = type.IsEnum ? [.. Enum.GetNames(type).Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)] : attribute.OneOf;
    }

    public PropertyInfo Property { get; }

    /// <summary>Gets the properties that lead from the options to the nested settings that have <see cref="Property"/>.</summary>
    public PropertyInfo[] Path { get; init; } = [];

    public SettingAttribute Attribute { get; }

    public string Name => Attribute.Name;

    /// <summary>The type as Connect's REST API names it.</summary>
    public string TypeName { get; }

    public bool IsRequired { get; }

    public bool IsPrefix => type == typeof(IReadOnlyDictionary<string, string>);

    public string? Default { get; }

    public string[] AllowedValues { get; }

    private bool IsVerbatim => Property.IsDefined(typeof(VerbatimSettingAttribute));

    /// <summary>Trims the text, as Kafka's ConfigDef does. The message of an error never contains the text.</summary>
    /// <exception cref="FormatException">The value is invalid.</exception>
    public object Parse(string text)
    {
        text = text.Trim();
        if (type.IsEnum)
        {
            var name = Array.Find(Enum.GetNames(type), name => Same(name, string.Concat(text.Where(char.IsLetterOrDigit))));
            return Enum.Parse(type, name ?? throw NotAllowed());
        }

        if (type == typeof(IReadOnlyList<string>))
        {
            var empty = IsVerbatim && text.Length > 0 ? StringSplitOptions.None : StringSplitOptions.RemoveEmptyEntries;
            return Array.ConvertAll(text.Split(',', StringSplitOptions.TrimEntries | empty), Choose);
        }

        text = Choose(text);
        return Type.GetTypeCode(type) switch
        {
            TypeCode.String => text,
            TypeCode.Boolean => bool.TryParse(text, out var flag) ? flag : throw new FormatException("Expected true or false."),
            TypeCode.Int16 => (short)ParseInteger(text, short.MinValue, short.MaxValue),
            TypeCode.Int32 => (int)ParseInteger(text, int.MinValue, int.MaxValue),
            TypeCode.Int64 => ParseInteger(text, long.MinValue, long.MaxValue),
            TypeCode.Double => ParseDouble(text),
            // Java configurations say "never" with the largest long, and .NET's timers cannot wait that long.
            _ => TimeSpan.FromMilliseconds(Math.Min(ParseInteger(text, -1, long.MaxValue), uint.MaxValue - 1L)),
        };
    }

    private static bool Same(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);

    private static string? Format(object? value) => value switch
    {
        null => null,
        bool flag => flag ? "true" : "false",
        Enum choice => JsonNamingPolicy.SnakeCaseLower.ConvertName(choice.ToString()),
        TimeSpan duration => Format((long)duration.TotalMilliseconds),
        IReadOnlyList<string> list => string.Join(',', list),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private string Choose(string text) => AllowedValues.Length == 0
        ? text
        : Array.Find(AllowedValues, value => IsVerbatim ? value == text : Same(value, text)) ?? throw NotAllowed();

    private FormatException NotAllowed() => new($"Expected one of: {string.Join(", ", AllowedValues)}.");

    private long ParseInteger(string text, long min, long max)
    {
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
        {
            throw new FormatException(type == typeof(TimeSpan) ? "Expected a number of milliseconds." : "Expected an integer.");
        }

        CheckRange(number, Math.Max(min, Attribute.Min), Math.Min(max, Attribute.Max));
        return number;
    }

    private double ParseDouble(string text)
    {
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number))
        {
            throw new FormatException("Expected a number, such as 1.5.");
        }

        CheckRange(number, Attribute.Min, Attribute.Max);
        return number;
    }

    private static void CheckRange(double number, long min, long max)
    {
        if (number < min || number > max)
        {
            throw new FormatException(number < min ? $"The value must be at least {min}." : $"The value must be at most {max}.");
        }
    }
}
