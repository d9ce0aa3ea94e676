using System.Globalization;

namespace ActorBroker.DataFiles;

/// <summary>Reads the forms of a time that mean the same in every country.</summary>
internal static class RowTime
{
    /// <summary>As milliseconds, smaller numbers are before March 1973. As seconds, larger ones are after the year 5000.</summary>
    private const long MinMilliseconds = 100_000_000_000;

    /// <summary>Smaller numbers are rather days, as in a spreadsheet, or dates such as 20260131.</summary>
    private const long MinSeconds = MinMilliseconds / 1000;

    private static readonly string[] Formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    /// <summary>Returns Unix milliseconds for ISO 8601, or for Unix seconds or milliseconds; otherwise null.</summary>
    public static long? Parse(string text) =>
        !decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? ParseIso(text)
        : number is < MinSeconds or >= MinMilliseconds * 1000 ? null
        : (long)(number < MinMilliseconds ? number * 1000 : number);

    /// <summary>A time without an offset is UTC.</summary>
    public static long? ParseIso(string text) => DateTimeOffset.TryParseExact(
        text.Trim().Replace(' ', 'T'), Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time.ToUnixTimeMilliseconds()
        : null;
}
