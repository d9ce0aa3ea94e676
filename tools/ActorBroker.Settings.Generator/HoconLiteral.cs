using System.Collections;
using System.Globalization;
using System.Text.Json;
using ActorBroker.Model.Options;

namespace ActorBroker.Settings.Generator;

/// <summary>Formats defaults as HOCON, in the units that a person would choose.</summary>
internal static class HoconLiteral
{
    private const long Second = 1_000;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    public static string Of(object? value, SettingKind kind) => value switch
    {
        null => "null",
        bool flag => flag ? "true" : "false",
        Enum flags when kind == SettingKind.List => Of(
            from flag in Enum.GetValues(flags.GetType()).Cast<Enum>()
            where long.IsPow2(Convert.ToInt64(flag, CultureInfo.InvariantCulture)) && flags.HasFlag(flag)
            select NameOf(flag),
            kind),
        Enum choice => NameOf(choice),
        IEnumerable items and not string => $"[{string.Join(", ", items.Cast<object>().Select(static item => Quote($"{item}")))}]",
        _ when kind == SettingKind.Text => Text($"{value}"),
        _ => Number(long.Parse($"{value}", CultureInfo.InvariantCulture), kind),
    };

    public static string OfTopic(string name, string value) => !long.TryParse(value, out var number) ? Text(value)
        : Number(number, Path.GetExtension(name) switch { ".ms" => SettingKind.Duration, ".bytes" => SettingKind.Size, _ => default });

    /// <summary>Returns the spelling of an enum value in a setting: <c>RackAware</c> is <c>rack-aware</c>.</summary>
    public static string NameOf(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static string Text(string text) =>
        text is not ("" or "null") && (text.All(char.IsAsciiLetter) || double.TryParse(text, out _)) ? text : Quote(text);

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string Number(long number, SettingKind kind) => kind switch
    {
        _ when number is <= 0 or long.MaxValue => $"{number}",
        SettingKind.Duration when number > Day && number % Day == 0 => $"{number / Day} days",
        SettingKind.Duration when number % Hour == 0 => $"{number / Hour}h",
        SettingKind.Duration when number > Minute && number % Minute == 0 => $"{number / Minute} minutes",
        SettingKind.Duration => number % Second == 0 ? $"{number / Second}s" : $"{number}ms",
        SettingKind.Size when number % (1 << 30) == 0 => $"{number >> 30} GiB",
        SettingKind.Size when number % (1 << 20) == 0 => $"{number >> 20} MiB",
        SettingKind.Size when number % (1 << 10) == 0 && number >= 8 << 10 => $"{number >> 10} KiB",
        _ => $"{number}",
    };
}
