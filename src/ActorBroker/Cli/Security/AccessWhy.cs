using System.CommandLine;
using System.Net;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Node.Status;

namespace ActorBroker.Cli.Security;

/// <summary><c>acls --why</c>: asks a node on this machine, which decides as it does for clients.</summary>
internal sealed class AccessWhy(CommandContext context, NodeDirectories node)
{
    /// <returns>Failed when it is not allowed, for scripts.</returns>
    public int Run(ParseResult arguments, RightQuestion question, bool asJson)
    {
        if (question.Host is not null && !IPAddress.TryParse(question.Host, out _))
        {
            throw CommandException.Usage($"--host: expected an IP address, found \"{question.Host}\".");
        }

        var directories = node.Find(arguments);
        var report = directories.Select(directory => StatusSocket.AskForRight(directory, question)).FirstOrDefault(static answer => answer is not null)
            ?? throw new CommandException(
                $"no running node found in {string.Join(", ", directories)}. Specify one of the node's data directories with --data-dir.");
        if (report.Problem is { } problem)
        {
            throw new CommandException($"{problem}.");
        }

        if (asJson)
        {
            context.Json(new { Question = question, report.IsAllowed, report.Reason, report.Acl, report.Command });
            return report.IsAllowed ? ExitCode.Ok : ExitCode.Failed;
        }

        var resource = question.ResourceType == nameof(AclResourceType.Cluster) ? "the cluster" : $"{question.ResourceType} {question.ResourceName}";
        context.Line($"{question.Principal} {(report.IsAllowed ? "may" : "may not")} {question.Operation} on {resource}{(question.Host is { } host ? $" from {host}" : "")}: {report.Reason}.");
        if (report.Command is { } command)
        {
            context.Line($"This would allow it: {command}");
        }

        return report.IsAllowed ? ExitCode.Ok : ExitCode.Failed;
    }
}
