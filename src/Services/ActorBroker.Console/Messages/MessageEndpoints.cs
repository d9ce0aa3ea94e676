using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Messages.Showing;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Messages;

/// <summary>Records: looking at them, following them, downloading and writing them.</summary>
internal sealed class MessageEndpoints
{
    private const string Query = "?from&partition&limit&filter&key&value";
    private const int DefaultLimit = 50;

    /// <summary>Whoever downloads gets a value in such pieces, so that no more of it waits in buffers.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>Each may have a record of any size in memory.</summary>
    private readonly ReadingTurns reading = new(4, TimeSpan.FromSeconds(10));
    private readonly ReadingTurns following = new(50, TimeSpan.Zero);
    private readonly Lock gate = new();
    private SchemaRegistry? registry;

    public static void Map(RouteTable routes)
    {
        var self = new MessageEndpoints();
        routes.Get("/topics/{topic}/messages" + Query, "Records of a topic: from=beginning, end, offset:17, time:1700000000000 (ms) or the cursor of an earlier answer.", static () => MessageJson.Default.MessagePage, self.ReadAsync);
        routes.Raw("/topics/{topic}/messages/{partition}/{offset}/value", "The whole value of one record, as it is stored.", self.DownloadAsync);
        routes.Events("/topics/{topic}/tail" + Query, "Records as they come: events record, dropped (what had no room) and problem, after which nothing follows.", self.FollowAsync);
        routes.Change("POST", "/topics/{topic}/messages", "Writes a record.", static () => MessageJson.Default.NewMessage, static () => MessageJson.Default.StoredMessage, MessageWriter.WriteAsync);
        routes.Ask("/filter/check", "Whether a filter for records can be understood.", static () => MessageJson.Default.FilterText, static () => MessageJson.Default.FilterCheck, static (_, body) => Task.FromResult(Check(body.Filter)));
    }

    private async Task<MessagePage> ReadAsync(ConsoleRequest request)
    {
        var query = QueryOf(request);
        using var turn = await reading.EnterAsync(request.Cancellation).ConfigureAwait(false);
        return await ReaderOf(request).ReadAsync(query, request.Cancellation).ConfigureAwait(false);
    }

    private async Task FollowAsync(ConsoleRequest request, EventStream events)
    {
        var query = QueryOf(request);
        using var turn = await following.EnterAsync(events.Ended).ConfigureAwait(false);
        var tail = new LiveTail(request.User.Client(), ReaderOf(request), PresenterOf(request));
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
            throw ProblemException.BadInput("offset is a number");
        }

        using var turn = await reading.EnterAsync(request.Cancellation).ConfigureAwait(false);
        var record = await ReaderOf(request).ReadOneAsync(topic, partition, offset, request.Cancellation).ConfigureAwait(false) ?? throw ProblemException.NotFound($"{topic}-{partition} has no record at offset {offset}");
        var value = record.Value ?? throw ProblemException.NotFound("this record has no value: it is null");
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

    private static MessageQuery QueryOf(ConsoleRequest request)
    {
        var from = request.Query("from") ?? "end";
        try
        {
            return new MessageQuery(
                request.Route("topic"),
                request.Query("partition") is { Length: > 0 } ? request.QueryNumber("partition", 0, 0, int.MaxValue) : null,
                ReadPosition.TryParse(from) ?? throw ProblemException.BadInput($"'{from}' is no place to read from", "from=beginning, end, offset:17, time:1700000000000 (milliseconds since 1970), or the cursor of an earlier answer"),
                request.QueryNumber("limit", DefaultLimit, 1, MessageQuery.MaxLimit),
                FilterExpression.Parse(request.Query("filter")));
        }
        catch (FilterException problem)
        {
            throw new ProblemException(400, "BAD_FILTER", $"{problem.Message} (at character {problem.Position + 1} of the filter)");
        }
    }

    private MessageReader ReaderOf(ConsoleRequest request) => new(request.User.Client(), request.User.Admin, PresenterOf(request));

    private MessagePresenter PresenterOf(ConsoleRequest request) => new(
        new RecordMask(request.Services.Options.Masking, request.Route("topic")), RegistryOf(request.Services.Options.SchemaRegistry), FormatOf(request, "key"), FormatOf(request, "value"));

    private static string FormatOf(ConsoleRequest request, string part) =>
        request.Query(part) is not { Length: > 0 } format ? ValueFormats.Auto
        : ValueFormats.All.Contains(format) ? format
        : throw ProblemException.BadInput($"'{format}' is no format", $"{part}={string.Join(", ", ValueFormats.All)}");

    private SchemaRegistry? RegistryOf(Uri? address)
    {
        lock (gate)
        {
            return address is null ? null : registry ??= new SchemaRegistry(address);
        }
    }
}
