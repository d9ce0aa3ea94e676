using ActorBroker.Model.Text;
using ActorBroker.Platform;

namespace ActorBroker.Cli.Security;

/// <summary>Where a new password comes from: a file, a person who types it twice, or the first line of the input. Never the command line, which others on the machine can see.</summary>
internal static class PasswordInput
{
    public static async Task<string> ReadAsync(CommandContext context, string? file, string user, CancellationToken cancellation)
    {
        var password = file is not null ? FirstLine(TextInput.ReadText(file))
            : context.InputIsTerminal ? AskTwice(context, user)
            : await ReadInputAsync(context, cancellation);
        return password.Length > 0 ? password : throw CommandException.Usage($"the password for {user} is empty.");
    }

    private static async Task<string> ReadInputAsync(CommandContext context, CancellationToken cancellation)
    {
        var input = new InputLineReader(context.OpenInput(), TextInput.MaxSettingsBytes, "Expected a password.");
        return TextInput.Decode(await input.ReadLineAsync(cancellation) ?? []);
    }

    private static string AskTwice(CommandContext context, string user)
    {
        var first = Ask($"Password for {user}: ");
        return Ask("Confirm password: ") == first ? first : throw CommandException.Usage("the passwords do not match.");

        string Ask(string question)
        {
            context.Error.Write(question);
            var answer = context.ReadHidden();
            context.Error.WriteLine();
            return answer;
        }
    }

    private static string FirstLine(string text) => text.Split('\n', 2)[0];
}
