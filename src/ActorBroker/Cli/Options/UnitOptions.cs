using System.CommandLine;
using System.Globalization;
using System.Numerics;
using ActorBroker.Hocon;

namespace ActorBroker.Cli.Options;

/// <summary>Lets durations and sizes have units. A plain number keeps its meaning.</summary>
internal static class UnitOptions
{
    /// <summary>Makes an option in milliseconds also accept a duration such as <c>30s</c>.</summary>
    public static Option<T?> AsDuration<T>(this Option<T?> option)
        where T : struct, IBinaryInteger<T> => Accept(option, "milliseconds or a duration such as 30s", static text =>
            HoconUnits.TryAge(text, out var age) && age.Ticks % TimeSpan.TicksPerMillisecond == 0
                ? age.Ticks / TimeSpan.TicksPerMillisecond
                : null);

    /// <summary>Makes an option in bytes, or bytes per second, also accept a size such as <c>50MB</c>.</summary>
    public static Option<T?> AsSize<T>(this Option<T?> option)
        where T : struct, IBinaryInteger<T> =>
        Accept(option, "bytes or a size such as 50MB", static text => HoconUnits.TrySize(text, out var bytes) ? bytes : null);

    /// <summary>Returns the value of a setting as the broker expects it.</summary>
    /// <exception cref="CommandException">The unit does not fit. The exit code is that of a value which the broker rejects.</exception>
    public static string SettingValue(string name, string value)
    {
        try
        {
            return HoconUnits.ToPlainNumber(name, value);
        }
        catch (FormatException error)
        {
            throw new CommandException(error.Message);
        }
    }

    private static Option<T?> Accept<T>(Option<T?> option, string expected, Func<string, long?> convert)
        where T : struct, IBinaryInteger<T>
    {
        option.CustomParser = result =>
        {
            var text = result.Tokens[^1].Value;
            var plain = convert(text)?.ToString(CultureInfo.InvariantCulture) ?? text;
            if (T.TryParse(plain, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number))
            {
                return number;
            }

            result.AddError($"{option.Name}: expected {expected}, found \"{text}\".");
            return null;
        };
        return option;
    }
}
