using System.CommandLine;
using System.Text.RegularExpressions;

namespace ActorBroker.Cli.Verbs;

/// <summary>Rewords an error of the code that a verb shares with its flag, so that it names what the user typed.</summary>
internal static partial class VerbErrorText
{
    /// <summary>Gets a pattern for an option. It also matches quoted values and whole command lines, so that they are skipped.</summary>
    [GeneratedRegex("""actorbroker .*|`[^`]*`|"[^"]*"|option '(?<name>--[a-z-]+)'|(?<![^ (])(?<name>--[a-z-]+)""")]
    private static partial Regex OptionOrQuotation { get; }

    public static string Of(CommandException error, VerbCommand command, ParseResult parsed)
    {
        var owner = command.Owner.Name;
        var subject = error.ExitCode == ExitCode.Usage ? command.Subject?.Name : null;
        var argument = $"<{command.Arguments.FirstOrDefault()?.Name}>";
        if (error.Message == $"{subject} is required." || error.Message == $"Required argument missing for option: '{subject}'.")
        {
            return $"{owner} {command.Name} needs {argument}. Example: actorbroker {owner} {command.Verb.Example}";
        }

        return OptionOrQuotation.Replace(error.Message, match => match.Groups["name"].Value switch
        {
            var name when name is "" || parsed.Tokens.Any(token => token.Value == name) => match.Value,
            var name when Array.Exists(VerbCatalog.VerbsOf(owner), verb => verb.Flag == name) => $"{owner} {name[2..]}",
            var name when name == subject => argument,
            _ => match.Value,
        });
    }
}
