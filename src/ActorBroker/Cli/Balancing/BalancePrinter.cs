using ActorBroker.Balancing;
using ActorBroker.Metadata.Balancing;
using static System.FormattableString;

namespace ActorBroker.Cli.Balancing;

/// <summary>Prints plans and results on standard output, and warnings and progress on standard error.</summary>
internal sealed class BalancePrinter(CommandContext context, bool isJson)
{
    private const int MaxMessages = 5;
    private const int LoggedProgressIntervalMs = 2_000;

    private long nextProgressMs;

    public static string RefusalText(BalancePreview preview)
    {
        string[] hint = preview.Plan.Refusals.Any(static refusal => refusal.Obstacle == BalanceObstacle.TooFewRacks)
            ? ["To accept fewer racks, add --allow-fewer-racks."]
            : preview is { Request: { Operation: BalanceOperation.Maintenance, AllowOffline: false }, Plan.Refusals.Count: > 0 }
                ? ["To accept that these partitions are offline while the broker is stopped, add --allow-offline."]
                : [];
        return string.Join("\n  ", ["refused; nothing was changed.", .. Abridge(preview.Refusals), .. hint]);
    }

    public void Preview(BalancePreview preview, bool listMoves)
    {
        if (preview.Refusals.Count > 0)
        {
            return;
        }

        if (!isJson && preview.Plan.Brokers.Count > 0)
        {
            PrintPlan(preview, listMoves);
            context.Out.Flush();
        }

        Array.ForEach(Abridge(preview.Warnings), context.Warn);
    }

    public void Progress(BalanceProgress progress)
    {
        var isDone = progress.DoneMoves == progress.TotalMoves;
        if (progress.TotalMoves == 0 || (!context.IsTerminal && !isDone && Environment.TickCount64 < nextProgressMs))
        {
            return;
        }

        nextProgressMs = Environment.TickCount64 + LoggedProgressIntervalMs;
        context.Progress($"{progress.DoneMoves} of {progress.TotalMoves} move(s)"
            + (progress.TotalBytes > 0 ? $", {Size(progress.DoneBytes)} of {Size(progress.TotalBytes)}" : "")
            + (progress.WaitingFor is { } obstacle ? $", waiting for {obstacle}" : "")
            + (progress.TimeLeft is { } left && !isDone ? $", about {Duration(left)} left" : ""));
    }

    /// <param name="outcome">Null if the operation did not run.</param>
    public void Result(BalancePreview preview, BalanceOutcome? outcome)
    {
        if (isJson)
        {
            PrintJson(preview, outcome);
        }
        else if (outcome is not null)
        {
            var request = preview.Request;
            var (brokers, work) = (string.Join(',', request.Brokers), $"{outcome.Moves} move(s), {Size(outcome.Bytes)} copied");
            context.Line(request.Operation switch
            {
                BalanceOperation.Rebalance => outcome.Moves == 0 ? "No move would improve the balance." : $"Rebalanced: {work}.",
                BalanceOperation.Decommission when request.Brokers.Count == 0 => "Only the kept brokers remain.",
                BalanceOperation.Decommission => $"Decommissioned broker(s) {brokers}: {work}.",
                BalanceOperation.Maintenance => $"Broker(s) {brokers} in maintenance. To end it, run the same command with --cancel.",
                _ => $"The replication factor of {string.Join(", ", request.Topics)} is {request.ReplicationFactor}: {work}.",
            });
            outcome.NextSteps.ToList().ForEach(context.Line);
        }
        else if (preview.Refusals.Count == 0)
        {
            context.Line("Dry run: nothing was changed.");
        }
    }

    public void Cancelled(BalanceRequest request, int reverted)
    {
        if (isJson)
        {
            context.Json(new { Status = "cancelled", RevertedMoves = reverted });
            return;
        }

        if (request.Operation != BalanceOperation.Maintenance)
        {
            context.Line($"Reverted {reverted} move(s) in progress. Completed moves stay.");
        }

        foreach (var broker in request.Brokers)
        {
            context.Line($"Broker {broker} accepts replicas and leaders.");
        }
    }

    private static string[] Abridge(IReadOnlyList<string> messages) => messages.Count <= MaxMessages
        ? [.. messages]
        : [.. messages.Take(MaxMessages), $"And {messages.Count - MaxMessages} more, which --json lists."];

    internal static string Size(long bytes)
    {
        var power = (int)long.Log2(Math.Max(1, bytes)) / 10;
        return power == 0 ? $"{bytes} B" : Invariant($"{bytes / Math.Pow(1024, power):0.0} {"KMGTPE"[power - 1]}iB");
    }

    private static string Duration(TimeSpan time) => time.TotalSeconds < 100 ? $"{(int)time.TotalSeconds + 1} s"
        : time.TotalHours < 1 ? $"{(int)time.TotalMinutes + 1} min"
        : $"{(int)time.TotalHours} h {time.Minutes} min";

    private static string State(BrokerLoad broker) => broker is { IsCordoned: true, Availability: BrokerAvailability.Active }
        ? "cordoned"
        : broker.Availability.ToString().ToLowerInvariant();

    private static string Change(BrokerBalance row, Func<BrokerTotals, string> format) =>
        format(row.Before) == format(row.After) ? format(row.After) : $"{format(row.Before)} -> {format(row.After)}";

    private void PrintPlan(BalancePreview preview, bool listMoves)
    {
        var plan = preview.Plan;
        if (listMoves && plan.Moves.Count > 0)
        {
            context.Table(["PARTITION", "FROM", "TO", "#LEADER", "#COPY", "REASON"], plan.Moves.Select(static move => (string[])
            [
                $"{move.Partition}", string.Join(',', move.From), string.Join(',', move.To), $"{move.Leader}", Size(move.Bytes),
                move.Explanation,
            ]));
            context.Line();
        }

        context.Table(["#BROKER", "RACK", "STATE", "#REPLICAS", "#LEADERS", "#DATA", "#TRAFFIC"], plan.Brokers.Select(row => (string[])
        [
            $"{row.Broker.Id}", row.Broker.Rack ?? "-", State(row.Broker),
            Change(row, static totals => $"{totals.Replicas}"), Change(row, static totals => $"{totals.Leaders}"),
            Change(row, static totals => Size(totals.Bytes)), Change(row, static totals => $"{Size(totals.BytesPerSecond)}/s"),
        ]));
        context.Line($"Plan: {plan.Moves.Count} move(s), {Size(plan.Bytes)} to copy"
            + (preview.Running.Count > 0 ? $", after {preview.Running.Count} reassignment(s) in progress." : "."));
    }

    private void PrintJson(BalancePreview preview, BalanceOutcome? outcome) => context.Json(new
    {
        Status = outcome is not null ? "completed" : preview.Refusals.Count > 0 ? "refused" : "planned",
        preview.Refusals,
        preview.Warnings,
        Brokers = preview.Plan.Brokers.Select(static row => new
        {
            row.Broker.Id, row.Broker.Rack, State = State(row.Broker), row.Before, row.After,
        }),
        Moves = preview.Plan.Moves.Select(static move => new
        {
            move.Partition.Topic, move.Partition.Partition, move.From, move.To, move.Leader, move.Bytes, move.Reason,
        }),
        PlannedBytes = preview.Plan.Bytes,
        RunningMoves = preview.Running.Count,
        CompletedMoves = outcome?.Moves ?? 0,
        CopiedBytes = outcome?.Bytes ?? 0,
        NextSteps = outcome?.NextSteps ?? [],
    });
}
