namespace ActorBroker.Tests.Cli;

/// <summary>The order in which a person sees what a command writes to its two outputs.</summary>
public sealed class ProgressTests
{
    [Fact]
    public void What_was_said_before_is_seen_before()
    {
        using var seen = new MemoryStream();
        using var output = new StreamWriter(seen, leaveOpen: true);
        using var error = new StreamWriter(seen, leaveOpen: true) { AutoFlush = true };
        var context = new CommandContext(static () => Stream.Null, output, error, IsTerminal: false, InputIsTerminal: false);

        context.Line("the way back");
        context.Progress("half of it");

        Assert.Equal($"the way back{Environment.NewLine}half of it\n", System.Text.Encoding.UTF8.GetString(seen.ToArray()));
    }
}
