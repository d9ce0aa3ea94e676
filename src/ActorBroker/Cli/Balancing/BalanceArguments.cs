using System.CommandLine;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Balancing;

/// <summary>The options that all balancing operations share.</summary>
/// <param name="actions">The command's balancing actions, for help texts and errors.</param>
internal sealed class BalanceArguments(string actions)
{
    public Option<bool> Cancel { get; } = CommonOptions.Flag(
        "--cancel", $"With {actions}: end the operation and revert its moves in progress.");

    public Option<int?> MaxMoves { get; } = CommonOptions.Number(
        "--max-moves", "The maximum number of replicas to copy to one broker concurrently. Default: 4.");

    public Option<long?> Throttle { get; } = CommonOptions.LongNumber(
        "--throttle", "bytes/s", "The maximum rate at which each broker sends and receives copies, until the command ends.").AsSize();

    public Option<bool> AllowFewerRacks { get; } = CommonOptions.Flag(
        "--allow-fewer-racks", "Let a moved or added replica share a rack if no other rack can accept it.");

    /// <summary>Rejects the given options, which are meaningful only with other actions.</summary>
    public static void Reject(ParseResult arguments, string reason, params Option[] options)
    {
        if (Array.Find(options, option => arguments.GetResult(option) is { Implicit: false }) is { } given)
        {
            throw CommandException.Usage($"{given.Name} {reason}.");
        }
    }

    public void RejectAll(ParseResult arguments, params Option[] others) =>
        Reject(arguments, $"requires {actions}", [Cancel, MaxMoves, Throttle, AllowFewerRacks, .. others]);
}
