using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages;
using ActorBroker.WebConsole.Messages.Reading;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>Exports and copies records, and maps the import.</summary>
internal sealed class TransferEndpoints(RecordRegistries registries)
{
    public const string CsvType = "text/csv";
    public const string JsonLinesType = "application/x-ndjson";

    /// <summary>Separate from the limit on browsing, so that slow downloads cannot block it.</summary>
    private readonly ReadingTurns limiter = new(4, TimeSpan.FromSeconds(10));

    public static void Map(RouteTable routes, RecordRegistries registries)
    {
        var self = new TransferEndpoints(registries);
        routes.Raw(
            "/topics/{topic}/export?format&from&partition&limit&filter&decode",
            "Downloads all matching records. The format is jsonl or csv.",
            request => self.ExportAsync(request, SelectionOf(request)));
        routes.Add(new Route(
            "POST", "/topics/{topic}/export?format&decode", "Downloads selected records. The format is jsonl or csv.", RouteKind.Reads,
            static () => TransferJson.Default.RecordSelection, null, self.ExportSelectionAsync));
        ImportEndpoints.Map(routes, registries, self.limiter);
        routes.Change(
            "POST", "/topics/{topic}/copy", "Copies or resends records. Repeat the request with next as the selection until next is null.",
            static () => TransferJson.Default.RecordCopyBody, static () => TransferJson.Default.RecordCopyResult, self.CopyAsync);
    }

    private static RecordSelection SelectionOf(ConsoleRequest request)
    {
        return new RecordSelection(request.Query("from"), Number("partition", 0), request.Query("filter"), Number("limit", 1));

        int? Number(string name, int min) =>
            request.Query(name) is { Length: > 0 } ? request.QueryNumber(name, 0, min, int.MaxValue) : null;
    }

    private async Task ExportSelectionAsync(ConsoleRequest request)
    {
        var selection = await request.ReadAsync(TransferJson.Default.RecordSelection).ConfigureAwait(false);
        await ExportAsync(request, selection).ConfigureAwait(false);
    }

    private async Task ExportAsync(ConsoleRequest request, RecordSelection selection)
    {
        var format = request.Query("format") ?? "jsonl";
        if (format is not ("jsonl" or "csv"))
        {
            throw ProblemException.BadInput($"Unknown export format '{format}'.", "Use jsonl or csv.");
        }

        using var permit = await limiter.EnterAsync(request.Services.Time, request.Cancellation).ConfigureAwait(false);
        using var hosted = request.Hosted.CreateStreamCancellation();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(hosted.Token, request.User.Ended);
        var scanner = await SelectionScanner.OpenAsync(request, selection, registries.For(request)).ConfigureAwait(false);
        var records = ReadMaskedAsync(scanner, request.QueryFlag("decode"), stop.Token);
        var response = request.Http.Response;
        response.ContentType = $"{(format == "csv" ? CsvType : JsonLinesType)}; charset=utf-8";
        response.Headers.ContentDisposition = $"attachment; filename=\"{request.Route("topic")}.{format}\"";
        response.Headers.CacheControl = "no-store";
        try
        {
            await (format == "csv"
                ? CsvRecordFile.WriteAsync(records, response.Body, stop.Token)
                : JsonRecordFile.WriteAsync(records, response.Body, stop.Token)).ConfigureAwait(false);
        }
        catch when (response.HasStarted)
        {
            // A truncated export must not look like a complete download.
            request.Http.Abort();
            throw;
        }
        catch
        {
            response.Headers.ContentDisposition = default;
            throw;
        }
    }

    private static async IAsyncEnumerable<ConsumeResult> ReadMaskedAsync(
        SelectionScanner scanner, bool decode, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (scanner.Remaining > 0)
        {
            await foreach (var (_, masked) in scanner.ReadStepAsync(cancellation).ConfigureAwait(false))
            {
                yield return masked.Export(decode);
            }
        }
    }

    private async Task<RecordCopyResult> CopyAsync(ConsoleRequest request, RecordCopyBody body)
    {
        var source = request.Route("topic");
        if (request.Services.Options.Masking.Any(rule => rule.Concerns(source) && !rule.Concerns(body.To)))
        {
            throw new ProblemException(
                403, "MASKED", $"Copying from '{source}' to '{body.To}' would reveal masked fields.",
                "Choose a topic that matches the same console.masking rules, or export and import the masked records.");
        }

        var destination = await TransferDestination.FindAsync(request, body.To, body.KeepPartitions, body.KeepTimestamps)
            .ConfigureAwait(false);
        using var permit = await limiter.EnterAsync(request.Services.Time, request.Cancellation).ConfigureAwait(false);
        var scanner = await SelectionScanner.OpenAsync(request, body.Selection, registries.For(request)).ConfigureAwait(false);
        destination.CheckPartition(scanner.LastPartition);
        var records = scanner.ReadStepAsync(request.Cancellation).Select(static match => new PortableRecord(
            match.Stored.Key, match.Stored.Value, [.. match.Stored.Headers], match.Stored.Partition.Partition, match.Stored.TimestampMs));
        var count = await destination.WriteAsync(records).ConfigureAwait(false);
        return new RecordCopyResult(count, scanner.Remaining, scanner.Rest);
    }
}
