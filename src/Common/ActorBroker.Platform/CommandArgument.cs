namespace ActorBroker.Platform;

/// <summary>Writes a name that a client chose into a command that an operator may paste into a shell.</summary>
internal static class CommandArgument
{
    /// <summary>
    /// Returns whether the command receives exactly this text as an option's value. Commands trim names, a leading dash
    /// can be read as an option, and a control character does not survive a log line.
    /// </summary>
    public static bool IsExpressible(string text) =>
        text is [not '-', ..] && text.Trim() == text && !text.Any(static c => char.IsControl(c) || c is '\u2028' or '\u2029');

    /// <summary>Returns the text as one word of a POSIX shell.</summary>
    public static string Quote(string text) =>
        text is [not '=', ..] && text.All(static c => char.IsAsciiLetterOrDigit(c) || "._-:/@,=+".Contains(c))
            ? text
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
