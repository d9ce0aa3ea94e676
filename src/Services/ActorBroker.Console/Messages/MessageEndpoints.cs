using System.Text;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Messages.Showing;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Messages;

/// <summary>Records: looking at them, following them, downloading and writing them.</summary>
internal sealed class MessageEndpoints(RecordRegistries registries)
{
    private const string Query = "?from&partition&limit&filter&key&value";
    private const int DefaultLimit = 50;

    /// <summary>Whoever downloads gets a value in such pieces, so that no more of it waits in buffers.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>Each may have a record of any size in memory.</summary>
    private readonly ReadingTurns reading = new(4, TimeSpan.FromSeconds(10));
    private readonly ReadingTurns following = new(50, TimeSpan.Zero);

    public static void Map(RouteTable routes, RecordRegistries registries)
    {
        var self = new MessageEndpoints(registries);
        routes.Get("/topics/{topic}/messages" + Query + "&locate",
            "Returns a page of records. Set from to beginning, end, offset:N, time:UNIX_MS or the cursor of a previous response. "
            + "With locate=true, a filter for one key reads only that key's partition.",
            static () => MessageJson.Default.MessagePage, self.ReadAsync);
        routes.Raw("/topics/{topic}/messages/{partition}/{offset}/value", "Downloads the complete value of a record.", self.DownloadAsync);
        routes.Events("/topics/{topic}/tail" + Query,
            "Streams new records as server-sent events: record, dropped (over the rate limit) and problem (ends the stream).",
            self.FollowAsync);
        routes.Change(
            "POST", "/topics/{topic}/messages", "Produces a record. A key or value with a subject is JSON, encoded with that schema.",
            static () => MessageJson.Default.NewMessage, static () => MessageJson.Default.StoredMessage,
            (request, message) => MessageWriter.WriteAsync(request, message, registries.For(request)));
        routes.Ask("/filter/check", "Validates a record filter.", static () => MessageJson.Default.FilterText,
            static () => MessageJson.Default.FilterCheck, static (_, body) => Task.FromResult(Check(body.Filter)));
    }

    private async Task<MessagePage> ReadAsync(ConsoleRequest request)
    {
        var query = QueryOf(request);
        using var turn = await reading.EnterAsync(request.Services.Time, request.Cancellation).ConfigureAwait(false);
        var reader = ReaderOf(request);
        int? located = null;
        if (request.QueryFlag("locate") && query is { Partition: null, Filter.Key: { } key })
        {
            await reader.FindAsync(query.Topic, request.Cancellation).ConfigureAwait(false);
            located = await KeyLocator.FindAsync(request.User.Client(), query.Topic, Encoding.UTF8.GetBytes(key), request.Cancellation)
                .ConfigureAwait(false);
        }

        var page = await reader.ReadAsync(query with { Partition = located ?? query.Partition }, request.Cancellation)
            .ConfigureAwait(false);
        return page with { KeyPartition = located };
    }

    private async Task FollowAsync(ConsoleRequest request, EventStream events)
    {
        var query = QueryOf(request);
        using var turn = await following.EnterAsync(request.Services.Time, events.Ended).ConfigureAwait(false);
        var tail = new LiveTail(request.User.Client(), ReaderOf(request), PresenterOf(request), request.Services.Time);
        try
        {
            await foreach (var (record, dropped) in tail.FollowAsync(query, events.Ended).ConfigureAwait(false))
            {
                if (record is not null)
                {
                    await events.SendAsync("record", record, MessageJson.Default.Message).ConfigureAwait(false);
                }
                else if (dropped is not null)
                {
                    await events.SendAsync("dropped", dropped, MessageJson.Default.DroppedRecords).ConfigureAwait(false);
                }
                else
                {
                    await request.Http.Response.Body.FlushAsync(events.Ended).ConfigureAwait(false);
                }
            }
        }
        catch (KafkaException problem) when (request.Http.Response.HasStarted)
        {
            await events.SendAsync("problem", ProblemException.Of(problem).Problem, MessageJson.Default.Problem).ConfigureAwait(false);
        }
    }

    private async Task DownloadAsync(ConsoleRequest request)
    {
        var (topic, partition) = (request.Route("topic"), request.RouteNumber("partition"));
        if (!long.TryParse(request.Route("offset"), out var offset) || offset < 0)
        {
            throw ProblemException.BadInput("'offset' must be a non-negative integer.");
        }

        using var turn = await reading.EnterAsync(request.Services.Time, request.Cancellation).ConfigureAwait(false);
        var record = await ReaderOf(request).ReadOneAsync(topic, partition, offset, request.Cancellation).ConfigureAwait(false) ?? throw ProblemException.NotFound($"{topic}-{partition} has no record at offset {offset}.");
        var value = record.Value ?? throw ProblemException.NotFound("The record is a tombstone: its value is null.");
        var response = request.Http.Response;
        response.ContentType = "application/octet-stream";
        response.ContentLength = value.Length;
        response.Headers.ContentDisposition = $"attachment; filename=\"{topic}-{partition}-{offset}\"";
        response.Headers.CacheControl = "no-store";
        for (var sent = 0; sent < value.Length; sent += PieceBytes)
        {
            await response.Body.WriteAsync(value.Slice(sent, Math.Min(PieceBytes, value.Length - sent)), request.Cancellation).ConfigureAwait(false);
        }
    }

    private static FilterCheck Check(string? filter)
    {
        try
        {
            FilterExpression.Parse(filter);
            return new FilterCheck(null, null);
        }
        catch (FilterException problem)
        {
            return new FilterCheck(problem.Message, problem.Position);
        }
    }

    private static MessageQuery QueryOf(ConsoleRequest request) => new(
        request.Route("topic"),
        request.Query("partition") is { Length: > 0 } ? request.QueryNumber("partition", 0, 0, int.MaxValue) : null,
        ParsePosition(request.Query("from") ?? "end"),
        request.QueryNumber("limit", DefaultLimit, 1, MessageQuery.MaxLimit),
        ParseFilter(request.Query("filter")));

    /// <exception cref="ProblemException">The position is invalid.</exception>
    public static ReadPosition ParsePosition(string position) => ReadPosition.TryParse(position) ?? throw ProblemException.BadInput(
        $"'{position}' is not a valid position.",
        "Use beginning, end, offset:17, time:1700000000000 (Unix milliseconds) or the cursor of a previous response.");

    /// <exception cref="ProblemException">The filter is invalid.</exception>
    public static FilterExpression ParseFilter(string? filter)
    {
        try
        {
            return FilterExpression.Parse(filter);
        }
        catch (FilterException problem)
        {
            throw new ProblemException(400, "BAD_FILTER", $"Invalid filter at character {problem.Position + 1}: {problem.Message}.");
        }
    }

    private MessageReader ReaderOf(ConsoleRequest request) =>
        new(request.User.Client(), request.User.Admin, PresenterOf(request), request.Services.Time, request.EnsureMayRead);

    private MessagePresenter PresenterOf(ConsoleRequest request) => new(
        new RecordMask(request.Services.Options.Masking, request.Route("topic")), null, FormatOf(request, "key"), FormatOf(request, "value"))
    {
        Codec = registries.For(request),
    };

    private static string FormatOf(ConsoleRequest request, string part) =>
        request.Query(part) is not { Length: > 0 } format ? ValueFormats.Auto
        : ValueFormats.All.Contains(format) ? format
        : throw ProblemException.BadInput($"Unknown {part} format '{format}'.", $"Valid formats: {string.Join(", ", ValueFormats.All)}.");
}
