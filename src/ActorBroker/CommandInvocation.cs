using System.CommandLine;

namespace ActorBroker;

/// <summary>Carries a command's context to the options that several commands share.</summary>
internal sealed class CommandInvocation : InvocationConfiguration
{
    public CommandInvocation(CommandContext context)
    {
        (Context, Output, Error) = (context, context.Out, context.Error);
        (EnableDefaultExceptionHandler, ProcessTerminationTimeout) = (false, null);
    }

    public CommandContext Context { get; }
}
