using System.Globalization;
using ActorBroker.Hocon;

namespace ActorBroker.Cli.Options;

/// <summary>Reads a point in time from the command line.</summary>
internal static class TimeInput
{
    private static readonly string[] Formats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    /// <summary>Returns Unix milliseconds. A negative value would be one of the protocol's special timestamps.</summary>
    /// <exception cref="CommandException">The text is not a valid time.</exception>
    public static long Parse(string text, string option)
    {
        if (text.Length is 10 or 13 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return text.Length == 10 ? number * 1000 : number;
        }

        if (text is "today" or "yesterday")
        {
            return new DateTimeOffset(DateTime.Today.AddDays(text == "today" ? 0 : -1)).ToUnixTimeMilliseconds();
        }

        if (DateTimeOffset.TryParseExact(
            text.Replace(' ', 'T'), Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            return Math.Max(0, time.ToUnixTimeMilliseconds());
        }

        return HoconUnits.TryAge(text, out var age)
            ? Ago(age)
            : throw CommandException.Usage($"{option}: expected an age such as 15m or a time such as 2030-01-31T12:00Z, found \"{text}\".");
    }

    public static long Ago(TimeSpan age) => Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds);
}
