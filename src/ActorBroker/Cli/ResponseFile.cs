using System.CommandLine.Parsing;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli;

/// <summary>Expands the argument <c>@FILE</c>. The parser's expansion has no limits, and also replaces option values.</summary>
internal static class ResponseFile
{
    private const int MaxFiles = 16;

    /// <summary>Returns the arguments with the words of the file in place of <paramref name="token"/>.</summary>
    /// <param name="filesRead">The number of response files that are already expanded.</param>
    /// <exception cref="CommandException">The file is unreadable, or there are too many.</exception>
    public static string[] Expand(string[] args, string token, int filesRead)
    {
        if (filesRead >= MaxFiles)
        {
            throw CommandException.Usage($"{token}: the limit is {MaxFiles} response files. Check whether the file includes itself.");
        }

        try
        {
            var words = TextInput.ReadText(token[1..]).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Where(static line => !line.StartsWith('#')).SelectMany(static line => CommandLineParser.SplitCommandLine(line));
            var index = Array.LastIndexOf(args, token);
            return [.. args[..index], .. words, .. args[(index + 1)..]];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Usage($"{token}: failed to read the response file. {error.Message}");
        }
    }
}
