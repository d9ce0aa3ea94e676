using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;

namespace ActorBroker.Hocon;

/// <summary>Units for settings that Kafka's protocol carries as plain numbers.</summary>
public static partial class HoconUnits
{
    private static readonly (string Suffix, TimeSpan Unit)[] DurationSuffixes =
    [
        (".ms", TimeSpan.FromMilliseconds(1)), (".seconds", TimeSpan.FromSeconds(1)), (".minutes", TimeSpan.FromMinutes(1)),
        (".hours", TimeSpan.FromHours(1)),
    ];

    private static readonly string[] SizeSuffixes =
        [".bytes", "_bytes", ".buffer.size", ".receive.size", "_byte_rate", ".throttled.rate", ".bytes.per.second"];

    /// <summary>Reads a duration whose parts all have units, such as <c>90s</c>, <c>1h30m</c> or <c>3 h 20 min</c>.</summary>
    public static bool TryAge(string text, out TimeSpan age)
    {
        age = TimeSpan.Zero;
        foreach (var part in AgePartBoundary().Split(text.Trim()))
        {
            var spelled = part.EndsWith("min", StringComparison.Ordinal) ? part[..^2] : part;
            if (!HasUnit(part) || !TryDuration(spelled, out var duration) || duration > TimeSpan.MaxValue - age)
            {
                return false;
            }

            age += duration;
        }

        return true;
    }

    /// <summary>Reads a size or a rate that has a unit, such as <c>10GiB</c> or <c>50 MB/s</c>.</summary>
    public static bool TrySize(string text, out long bytes)
    {
        bytes = 0;
        var size = text.Trim() is [.. var amount, '/', 's'] ? amount : text.Trim();
        return HasUnit(size) && TryBytes(size, out bytes);
    }

    /// <summary>
    /// Converts a value with a unit to the plain number that a Kafka setting or quota expects: <c>retention.ms</c> and
    /// <c>3d</c> give <c>259200000</c>. The setting's name gives its unit. <c>by_duration:1h</c> becomes ISO 8601, and any
    /// other value is returned unchanged.
    /// </summary>
    /// <exception cref="FormatException">The unit does not fit the setting.</exception>
    public static string ToPlainNumber(string name, string value)
    {
        if (name.EndsWith("auto.offset.reset", StringComparison.Ordinal) && value.Split(':', 2) is ["by_duration", var since]
            && TryAge(since, out var start))
        {
            return $"by_duration:{XmlConvert.ToString(start)}";
        }

        if (!HasUnit(value.Trim()))
        {
            return value;
        }

        if (Array.Exists(SizeSuffixes, suffix => name.EndsWith(suffix, StringComparison.Ordinal)))
        {
            return TrySize(value, out var bytes)
                ? bytes.ToString(CultureInfo.InvariantCulture)
                : throw new FormatException($"{name}: expected a size such as 512KiB, 100MB or 10GiB, found \"{value}\".");
        }

        if (Array.Find(DurationSuffixes, known => name.EndsWith(known.Suffix, StringComparison.Ordinal)) is not ({ } ending, var unit))
        {
            return value;
        }

        return !TryAge(value, out var age)
            ? throw new FormatException($"{name}: expected a duration such as 30s, 15m, 12h or 7d, found \"{value}\".")
            : age.Ticks % unit.Ticks != 0 ? throw new FormatException($"{name}: {value} is not a whole number of {ending[1..]}.")
            : (age.Ticks / unit.Ticks).ToString(CultureInfo.InvariantCulture);
    }

    private static bool HasUnit(string text) => text is [>= '0' and <= '9', .., var last] && char.IsAsciiLetter(last);

    [GeneratedRegex(@"(?<=[a-z])\s*(?=[0-9])")]
    private static partial Regex AgePartBoundary();
}
