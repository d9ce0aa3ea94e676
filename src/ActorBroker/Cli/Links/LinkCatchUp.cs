using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Links;

/// <summary><c>links --wait</c>: follows a link until its lag is small enough.</summary>
internal static class LinkCatchUp
{
    public static async Task RunAsync(LinkCall call, string[] topics, long maxLag, long timeoutMs)
    {
        var clock = Stopwatch.StartNew();
        for (var polls = 1; ; polls++)
        {
            var link = (await call.DescribeAsync()).Single();
            if (PendingOf(link, topics, maxLag) is not { } reason)
            {
                call.Context.EndProgress();
                call.Print.List([link]);
                return;
            }

            if (clock.ElapsedMilliseconds >= timeoutMs)
            {
                throw new CommandException($"link {link.Name} did not catch up within {timeoutMs} ms: {reason.TrimEnd('.')}.");
            }

            call.Context.Progress($"waiting: {reason}");
            await Task.Delay(new Backoff(50, 1_000).Delay(polls), call.Cancellation);
        }
    }

    private static string? PendingOf(ClusterLinkDescription link, string[] topics, long maxLag)
    {
        if (LinkPrinter.StopsOf(link).FirstOrDefault() is { } stop)
        {
            throw new CommandException(stop);
        }

        if (link.Paused || link.Topics.Any(static topic => topic.State == MirrorStateNames.Paused))
        {
            throw new CommandException($"mirroring is paused. Run actorbroker links --resume --link {link.Name} first.");
        }

        if (topics.Except(link.Topics.Select(static topic => topic.Name)).FirstOrDefault() is { } missing)
        {
            return $"the link has no topic {missing} yet";
        }

        if (link.Topics.Count == 0)
        {
            return link.Warnings is [var warning, ..] ? warning : "the link has no matching topics yet";
        }

        // While a fetch fails, the last known lag says nothing about the source.
        var partitions = LinkPrinter.MirroredPartitions(link);
        return partitions.Find(static one => one.Error is not null)?.Error ?? LinkPrinter.LagOf(partitions) switch
        {
            null => $"{partitions.Count(static one => one.LagRecords is null)} partition(s) have not reached the source yet",
            var lag when lag > maxLag => $"{lag} record(s) behind in {partitions.Count(static one => one.LagRecords > 0)} partition(s)",
            _ => null,
        };
    }
}
