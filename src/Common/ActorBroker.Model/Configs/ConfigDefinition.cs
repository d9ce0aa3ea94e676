using System.Globalization;
using ActorBroker.Model.Text;

namespace ActorBroker.Model.Configs;

/// <summary>A broker setting that supplies a topic setting's default.</summary>
/// <param name="Name">The broker setting's Kafka name.</param>
/// <param name="Factor">What its value is multiplied with to be in the topic setting's unit: 60,000 where it counts minutes and the topic milliseconds.</param>
public sealed record BrokerSynonym(string Name, long Factor = 1);

/// <summary>A setting: its name, type, default and legal values. Values are text, as on the wire.</summary>
/// <param name="Default">The value while nobody sets one; null for none.</param>
/// <param name="Documentation">What it means and in which unit.</param>
public sealed record ConfigDefinition(string Name, ConfigType Type, string? Default, string Documentation)
{
    /// <summary>The smallest legal number, inclusive.</summary>
    public double? Min { get; init; }

    /// <summary>The largest legal number, inclusive.</summary>
    public double? Max { get; init; }

    /// <summary>A number that is legal although it lies outside the range.</summary>
    public double? Exception { get; init; }

    /// <summary>The legal texts, or elements of a list; empty when any is legal.</summary>
    public string[] Allowed { get; init; } = [];

    /// <summary>Says what is wrong with a list or a text; null for nothing.</summary>
    public Func<string, string?>? Rule { get; init; }

    /// <summary>The broker settings that supply the default; the first one that is set wins.</summary>
    public BrokerSynonym[] Synonyms { get; init; } = [];

    /// <summary>The broker setting under which Kafka shows the default, with its value in that setting's unit: <c>log.retention.hours=168</c> for <c>retention.ms</c>. Null where no broker setting supplies it.</summary>
    internal (string Name, string? Value)? DefaultSynonym => Synonyms is not [.., var last] ? null
        : (last.Name, last.Factor == 1 ? Default : (long.Parse(Default!, CultureInfo.InvariantCulture) / last.Factor).ToString(CultureInfo.InvariantCulture));

    /// <summary>Null when the value is legal, else Kafka's sentence on what is wrong with it.</summary>
    public string? Problem(string? value)
    {
        if (value is null)
        {
            return Invalid("null", "entry must not be null");
        }

        var text = value.Trim();
        return Type switch
        {
            ConfigType.Boolean => IsTrue(text) || IsFalse(text) ? null : Invalid(value, "Expected value to be either true or false"),
            ConfigType.Int => Whole(value, text, int.MinValue, int.MaxValue),
            ConfigType.Short => Whole(value, text, short.MinValue, short.MaxValue),
            ConfigType.Long => Whole(value, text, long.MinValue, long.MaxValue),
            ConfigType.Double => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
                ? Range(value, number) : Invalid(value, "Not a number of type DOUBLE"),
            ConfigType.List when Rule?.Invoke(text) is { } why => Invalid(value, why),
            ConfigType.List when Allowed.Length > 0 && SplitList(text).Contains("") => $"Configuration '{Name}' values must not be empty.",
            ConfigType.List => SplitList(text).All(IsAllowed) ? null : NotAllowed(value),
            _ when Rule?.Invoke(text) is { } why => Invalid(value, why),
            _ => IsAllowed(text) ? null : NotAllowed(value),
        };
    }

    /// <summary>
    /// A value as Kafka shows it: what it means, however it was written. Lists are without white space, and without doubles where only some elements are legal; numbers are without leading zeros and signs. What is not legal is shown as it is.
    /// </summary>
    public string? Shown(string? value) => value is null || Problem(value) is not null ? value : Type switch
    {
        ConfigType.Boolean => IsTrue(value.Trim()) ? "true" : "false",
        ConfigType.Int or ConfigType.Short or ConfigType.Long =>
            long.Parse(value.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture),
        ConfigType.Double => ShownDouble(double.Parse(value.Trim(), NumberStyles.Float, CultureInfo.InvariantCulture)),
        ConfigType.List => string.Join(',', Allowed.Length > 0 ? SplitList(value).Distinct() : SplitList(value)),
        _ => value.Trim(),
    };

    /// <summary>The elements of a comma-separated list, without white space around them.</summary>
    public static IReadOnlyList<string> SplitList(string value) =>
        value.Trim().Length == 0 ? [] : value.Split(',', StringSplitOptions.TrimEntries);

    /// <summary>Whether the value of a boolean setting is true.</summary>
    public static bool IsTrue(string value) => value.Trim().Equals("true", StringComparison.OrdinalIgnoreCase);

    private static bool IsFalse(string text) => text.Equals("false", StringComparison.OrdinalIgnoreCase);

    /// <summary>As Java writes it: always with a decimal, with an exponent where the number is small or large, and with no more digits than tell it from others.</summary>
    private static string ShownDouble(double value)
    {
        if (value == 0 || Math.Abs(value) is >= 1e-3 and < 1e7)
        {
            var plain = value.ToString(CultureInfo.InvariantCulture);
            return plain.Contains('.') ? plain : plain + ".0";
        }

        var parts = Enumerable.Range(1, 16).Select(digits => value.ToString($"E{digits}", CultureInfo.InvariantCulture))
            .First(text => double.Parse(text, CultureInfo.InvariantCulture).Equals(value)).Split('E');
        return $"{parts[0]}E{int.Parse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture)}";
    }

    private bool IsAllowed(string value) => Allowed.Length == 0 || Allowed.Contains(value);

    private string? Whole(string value, string text, long min, long max) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? Range(value, number)
            : Invalid(value, $"Not a number of type {Type.ToString().ToUpperInvariant()}");

    private string? Range(string value, double number) =>
        number == Exception ? null
        : number < Min ? Invalid(value, string.Create(CultureInfo.InvariantCulture, $"Value must be at least {Min}"))
        : number > Max ? Invalid(value, string.Create(CultureInfo.InvariantCulture, $"Value must be no more than {Max}"))
        : null;

    private string NotAllowed(string value) => Invalid(value, $"String must be one of: {string.Join(", ", Allowed)}");

    private string Invalid(string value, string why) =>
        $"Invalid value {(Type == ConfigType.Password ? "[hidden]" : TextInput.Excerpt(value))} for configuration {Name}: {why}";
}
