using System.Globalization;

namespace ActorBroker.Sql.Language.Types;

/// <summary>Reads ISO 8601 text as an instant, so that its separator, precision and offset do not decide a comparison.</summary>
internal static class SqlTimeText
{
    /// <summary>Returns null unless the text is a whole date, with or without a time.</summary>
    public static long? ToMicroseconds(string text) =>
        text is [>= '0' and <= '9', _, _, _, '-', _, _, '-', _, _, ..]
        && text.AsSpan(10) is [] or ['T' or ' ', _, _, ':', ..]
        && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.UtcTicks / TimeSpan.TicksPerMicrosecond
            : null;
}
