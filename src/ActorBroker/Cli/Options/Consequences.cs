using ActorBroker.Client;

namespace ActorBroker.Cli.Options;

/// <summary>Tells a person what a change will destroy. A script pays nothing for it, and sees none of it.</summary>
internal static class Consequences
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>Prints the consequences, and then prompts as <see cref="CommandContext.ConfirmAsync"/> does.</summary>
    /// <exception cref="CommandException">The user has declined.</exception>
    public static async Task ConfirmDeletionAsync(
        this CommandContext context, string question, bool isSure, Func<Task<List<string>>> preview, CancellationToken cancellation)
    {
        if (context.InputIsTerminal && !isSure)
        {
            Print(context, await ReadAsync(preview));
            await context.ConfirmAsync(question, isSure: false, cancellation);
        }
    }

    /// <summary>Prints the consequences of a change, if it has any, and leaves time to cancel it.</summary>
    /// <remarks>Scripts run these commands on terminals without <c>--yes</c>, so this must not read the input or wait for it.</remarks>
    public static async Task WarnOfLossAsync(
        this CommandContext context, bool isSure, Func<Task<List<string>>> preview, CancellationToken cancellation)
    {
        if (context is { InputIsTerminal: true, OutputIsTerminal: true, IsJson: false } && !isSure
            && await ReadAsync(preview) is { Count: > 0 } lines)
        {
            Print(context, lines);
            context.Error.WriteLine($"Continuing in {GracePeriod.Seconds} seconds. Press Ctrl+C to cancel; --yes skips this wait.");
            await Task.Delay(GracePeriod, cancellation);
        }
    }

    private static void Print(CommandContext context, List<string> lines)
    {
        context.Out.Flush();
        lines.ForEach(context.Error.WriteLine);
    }

    /// <summary>A user may be allowed to make a change without being allowed to inspect what it affects.</summary>
    private static async Task<List<string>> ReadAsync(Func<Task<List<string>>> preview)
    {
        try
        {
            return await preview();
        }
        catch (KafkaException error) when (error is not KafkaAuthenticationException)
        {
            return [$"Failed to find out what this deletes: {ErrorText.Of(error)}"];
        }
    }
}
