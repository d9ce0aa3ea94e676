using ActorBroker.Cli.Backups;
using ActorBroker.Client;

namespace ActorBroker.Cli.Links;

/// <summary><c>links --verify</c>: has each leader compare its mirror partitions with the source, and adds up the results.</summary>
internal static class LinkVerifyRun
{
    public static async Task RunAsync(LinkCall call, long fromOffset)
    {
        List<Row> rows =
        [
            .. from topic in (await call.DescribeAsync()).Single().Topics
               from status in topic.Partitions
               where call.Request.Partition is null || call.Request.Partition == status.Partition
               let end = topic.State == MirrorStateNames.Writable ? status.SwitchOffset : status.EndOffset
               select new Row(topic.Name, status, Math.Max(0, (end ?? 0) - fromOffset)),
        ];
        if (rows.Count == 0)
        {
            throw new CommandException($"link {call.Link} has no matching partitions to verify. Use --describe to see its topics.");
        }

        using var progress = new TransferProgress(call.Context);
        await progress.RunAsync(
            ("verifying", rows.Sum(static row => row.ExpectedOffsets), "offsets"),
            rows.GroupBy(static row => row.Status.Leader),
            async (ofLeader, _) =>
            {
                foreach (var row in ofLeader)
                {
                    await VerifyAsync(call, row, fromOffset, progress);
                }
            },
            call.Cancellation);

        var different = rows.Count(static row => row.Total?.Difference is not null);
        var failed = rows.Count(static row => row.Error is not null);
        Print(call, rows, isIdentical: different + failed == 0);
        if (different + failed > 0)
        {
            throw new CommandException($"of {rows.Count} partition(s), {different} differ and {failed} could not be verified.");
        }
    }

    private static async Task VerifyAsync(LinkCall call, Row row, long offset, TransferProgress progress)
    {
        try
        {
            do
            {
                // The first call fixes the end, so that the verification of a growing partition finishes.
                var part = await call.Admin.VerifyAsync(
                    call.Link, row.Topic, row.Status.Partition, offset, row.Total?.EndOffset ?? -1, call.Cancellation);
                progress.Advance(Math.Max(0, part.NextOffset - offset));
                offset = part.NextOffset;
                row.Total = row.Total is not { } before ? part : part with
                {
                    StartOffset = before.StartOffset,
                    Batches = before.Batches + part.Batches,
                    Bytes = before.Bytes + part.Bytes,
                    CompactedBatches = before.CompactedBatches + part.CompactedBatches,
                };
            }
            while (row.Total.Difference is null && offset < row.Total.EndOffset);
        }
        catch (KafkaException error)
        {
            row.Error = error.Message;
            progress.Warn($"failed to verify {row.Topic}-{row.Status.Partition}: {error.Message}");
        }
    }

    private static void Print(LinkCall call, List<Row> rows, bool isIdentical)
    {
        if (call.AsJson)
        {
            var partitions = rows.Select(static row => new
            {
                row.Topic, row.Status.Partition, row.Total?.StartOffset, EndOffset = row.Total?.NextOffset, row.Total?.Batches,
                row.Total?.Bytes, row.Total?.CompactedBatches, row.Total?.DifferenceOffset, row.Total?.Difference, row.Error,
            });
            call.Context.Json(new { call.Link, Identical = isIdentical, Partitions = partitions });
            return;
        }

        call.Context.Table(
            ["TOPIC", "#PARTITION", "#FROM", "#TO", "#BATCHES", "#COMPACTED", "RESULT"],
            rows.Select(static row => new[]
            {
                row.Topic, LinkPrinter.Number(row.Status.Partition), LinkPrinter.Number(row.Total?.StartOffset),
                LinkPrinter.Number(row.Total?.NextOffset), LinkPrinter.Number(row.Total?.Batches),
                LinkPrinter.Number(row.Total?.CompactedBatches), row.Verdict,
            }));
        if (isIdentical)
        {
            call.Context.Line($"No differences in {rows.Sum(static row => row.Total!.Batches)} batch(es) of {rows.Count} partition(s).");
        }

        call.Context.Out.Flush();
    }

    private sealed record Row(string Topic, MirrorPartitionDescription Status, long ExpectedOffsets)
    {
        public MirrorVerification? Total { get; set; }

        public string? Error { get; set; }

        public string Verdict => Error is not null ? "not verified" : Total switch
        {
            { Difference: { } difference } => $"differs at offset {Total.DifferenceOffset}: {difference}",
            { Batches: 0 } => "nothing to compare",
            { CompactedBatches: > 0 } => "identical except for compaction",
            _ => "identical",
        };
    }
}
