using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Api;

/// <summary>Serves <c>/inserts-stream</c>. It acknowledges rows in order, and stops reading at the first error.</summary>
internal sealed class SqlInsertsRoute(SqlApiSession session) : IAsyncDisposable
{
    /// <summary>The rows of one chunk are in flight together.</summary>
    private const int ChunkBytes = 64 * 1024;

    private readonly ServiceRequest request = session.Request;
    private readonly List<Task> inFlight = [];
    private readonly bool isArray =
        !session.Server.Options.UsesLegacyResponses
        && SqlApiJson.Accepts(session.Request.Http, SqlApiJson.PlainType)
        && !SqlApiJson.Accepts(session.Request.Http, SqlApiJson.DelimitedType);

    private SqlRowInserter? inserter;
    private long sequence;
    private bool hasFailed;

    public static async Task ServeAsync(SqlApiSession session)
    {
        await using var route = new SqlInsertsRoute(session);
        await route.RunAsync();
    }

    public ValueTask DisposeAsync() => inserter?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task RunAsync()
    {
        try
        {
            await ReadAsync();
        }
        catch (Exception error) when (request.Http.Response.HasStarted && SqlApiErrors.Translate(error) is { } problem)
        {
            inFlight.Add(Task.FromException(problem));
            await AcknowledgeAsync();
        }

        if (inserter is null)
        {
            throw MissingTarget();
        }

        await request.Http.Response.BodyWriter.WriteAsync(isArray ? "]\n"u8.ToArray() : [], session.Cancellation);
    }

    private static ServiceException MissingTarget() =>
        SqlApiErrors.BadRequest("""The first line must name a stream or table, such as {"target": "orders"}.""");

    private async Task ReadAsync()
    {
        var chunk = new byte[ChunkBytes];
        var line = new ArrayBufferWriter<byte>();
        while (!hasFailed && await request.Http.Request.Body.ReadAsync(chunk, session.Cancellation) is > 0 and var count)
        {
            for (var rest = chunk.AsMemory(0, count); !rest.IsEmpty;)
            {
                var end = rest.Span.IndexOf((byte)'\n');
                var length = end < 0 ? rest.Length : end + 1;
                request.ReserveBody((long)line.WrittenCount + length);
                line.Write(rest.Span[..length]);
                rest = rest[length..];
                if (end >= 0)
                {
                    await AcceptAsync(line.WrittenMemory);
                    line.ResetWrittenCount();
                }
            }

            await AcknowledgeAsync();
        }

        if (!hasFailed)
        {
            await AcceptAsync(line.WrittenMemory);
            await AcknowledgeAsync();
        }
    }

    private async ValueTask AcceptAsync(ReadOnlyMemory<byte> line)
    {
        line = line.Span.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line;
        if (line.Span is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
        {
            throw SqlApiErrors.BadRequest("The body is encoded as UTF-16. Save it as UTF-8.");
        }

        if (!line.Span.ContainsAnyExcept(" \t\r\n"u8))
        {
            return;
        }

        request.CheckJsonDepth(line.Span);
        if (inserter is null)
        {
            await OpenAsync(JsonSerializer.Deserialize(line.Span, SqlRequestJson.Default.SqlInsertsHeader));
            return;
        }

        using var row = JsonDocument.Parse(line, new() { MaxDepth = session.Server.Context.Options.Http.MaxJsonDepth });
        try
        {
            inFlight.Add(inserter.ProduceAsync(inserter.ToRecord(row.RootElement), session.Cancellation));
        }
        catch (InvalidOperationException error)
        {
            // JsonDocument validates a string's encoding only when the string is read.
            throw new JsonException(error.Message, error);
        }
    }

    private async Task OpenAsync(SqlInsertsHeader? header)
    {
        var target = header?.Target switch
        {
            null or "" => throw MissingTarget(),
            ['`' or '"', .. var quoted, '`' or '"'] => new SqlName(quoted) { IsQuoted = true },
            var written => new SqlName(written.ToUpperInvariant()) { Written = written },
        };
        session.SetAll(header.Properties);
        await session.Server.CatchUpAsync(null, session.Cancellation);
        var context = session.Server.ContextOf(session.Caller, session.Properties);
        var topic = context.Catalog.Sources.GetValueOrDefault(target.Value)?.Topic ?? target.Written;
        session.Caller.Demand(AclOperation.Write, AclResourceType.Topic, topic);
        await session.Caller.WaitForWriteQuotaAsync(session.Cancellation);
        inserter = new SqlRowInserter(context, target);
        request.Http.Response.ContentType = isArray ? SqlApiJson.PlainType : SqlApiJson.DelimitedType;
        await request.Http.Response.Body.WriteAsync(isArray ? "["u8.ToArray() : [], session.Cancellation);
        await request.Http.Response.Body.FlushAsync(session.Cancellation);
    }

    private async Task AcknowledgeAsync()
    {
        if (inFlight.Count == 0)
        {
            return;
        }

        var output = request.Http.Response.BodyWriter;
        foreach (var insert in inFlight)
        {
            output.Write(isArray && sequence > 0 ? ","u8 : []);
            output.Write(JsonSerializer.SerializeToUtf8Bytes(await OutcomeAsync(insert, sequence++), SqlApiJson.Options));
            output.Write("\n"u8);
        }

        inFlight.Clear();
        await output.FlushAsync(session.Cancellation);
    }

    private async ValueTask<object> OutcomeAsync(Task insert, long seq)
    {
        try
        {
            await insert;
            return new { status = "ok", seq };
        }
        catch (Exception error) when (SqlApiErrors.Translate(error) is { } problem)
        {
            hasFailed = true;
            return new { status = "error", seq, error_code = SqlApiErrors.CodeOf(problem), message = SqlApiErrors.MessageOf(problem) };
        }
    }
}
