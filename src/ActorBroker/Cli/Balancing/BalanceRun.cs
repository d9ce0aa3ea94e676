using System.CommandLine;
using ActorBroker.Balancing;
using ActorBroker.Client;

namespace ActorBroker.Cli.Balancing;

/// <summary>Previews, confirms and runs a balancing operation, or cancels it.</summary>
internal sealed class BalanceRun(CommandContext context, KafkaAdmin admin, bool isDryRun, bool isConfirmed, bool isJson)
{
    private const string HowToResume = "Run the command again to resume, or add --cancel to revert the moves in progress.";

    private readonly ClusterBalancer balancer = new(admin);
    private readonly BalancePrinter printer = new(context, isJson);

    public async Task RunAsync(BalanceRequest request, BalanceArguments options, ParseResult arguments, CancellationToken cancellation)
    {
        request = request with
        {
            MaxMoves = arguments.GetValue(options.MaxMoves) ?? BalanceRequest.DefaultMaxMoves,
            AllowFewerRacks = arguments.GetValue(options.AllowFewerRacks),
            ThrottleBytesPerSecond = arguments.GetValue(options.Throttle),
        };
        if (request.ThrottleBytesPerSecond < 1)
        {
            throw CommandException.Usage("--throttle must be at least 1.");
        }

        if (arguments.GetValue(options.Cancel) || request.LeadersOnly)
        {
            BalanceArguments.Reject(arguments, "cannot be used with --cancel or --leaders-only, which copy nothing", options.Throttle);
        }

        if (request.MaxMoves < 1)
        {
            throw CommandException.Usage("--max-moves must be at least 1.");
        }

        try
        {
            await (arguments.GetValue(options.Cancel) ? CancelAsync(request, cancellation) : ExecuteAsync(request, cancellation));
        }
        catch (BalanceException error)
        {
            throw new CommandException(error.Message);
        }
    }

    private async Task CancelAsync(BalanceRequest request, CancellationToken cancellation)
    {
        if (isDryRun)
        {
            throw CommandException.Usage("--cancel cannot be used with --dry-run. 'actorbroker reassign list' shows the running moves.");
        }

        if (request.Operation == BalanceOperation.Rebalance)
        {
            await context.ConfirmAsync("Revert all reassignments in progress, including manual ones?", isConfirmed, cancellation);
        }

        printer.Cancelled(request, await balancer.CancelAsync(request, cancellation));
    }

    private async Task ExecuteAsync(BalanceRequest request, CancellationToken cancellation)
    {
        var preview = await balancer.PreviewAsync(request, cancellation);
        printer.Preview(preview, listMoves: isDryRun);
        if (preview.Refusals.Count > 0)
        {
            printer.Result(preview, null);
            throw new CommandException(BalancePrinter.RefusalText(preview));
        }

        printer.Result(preview, isDryRun ? null : await ConfirmAndRunAsync(preview, cancellation));
    }

    private async Task<BalanceOutcome> ConfirmAndRunAsync(BalancePreview preview, CancellationToken cancellation)
    {
        if (preview.Plan.Moves.Count > 0 || preview.Request.Operation == BalanceOperation.Decommission)
        {
            await context.ConfirmAsync("Proceed?", isConfirmed, cancellation);
        }

        try
        {
            return await balancer.RunAsync(preview, printer.Progress, cancellation);
        }
        catch (OperationCanceledException)
        {
            var limit = preview.Request.ThrottleBytesPerSecond is null ? "" : "The moves in progress continue without the throttle. ";
            throw new CommandException($"interrupted. {limit}{HowToResume}", ExitCode.Interrupted);
        }
        catch (KafkaException error) when (error.IsRetriable)
        {
            throw new CommandException($"{error.Message.TrimEnd('.')}. {HowToResume}");
        }
        finally
        {
            context.EndProgress();
        }
    }
}
