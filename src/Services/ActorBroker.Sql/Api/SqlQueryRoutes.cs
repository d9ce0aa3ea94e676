using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Sql.Api;

/// <summary>The routes that stream the result of one query.</summary>
internal static class SqlQueryRoutes
{
    public static Task QueryAsync(SqlApiSession session)
    {
        var http = session.Request.Http;
        var isArray = !SqlApiJson.Accepts(http, SqlApiJson.DelimitedType);
        var reportsProgress = false;
        if (http.Request.Query["progress"] is [var text, ..] && !bool.TryParse(text, out reportsProgress))
        {
            throw SqlApiErrors.BadRequest("The parameter progress must be true or false.");
        }

        var isParquet = http.Request.Query["format"].ToString().ToLowerInvariant() switch
        {
            "" => SqlApiJson.Accepts(http, SqlApiJson.ParquetType),
            "json" => false,
            "parquet" => true,
            _ => throw SqlApiErrors.BadRequest("The parameter format must be json or parquet."),
        };
        SqlResultWriter writer = isParquet && !reportsProgress
            ? new SqlFileWriter(http.Response.Body) { ExportsParquet = true }
            : new SqlObjectRowsWriter(http.Response.Body, isArray) { ReportsProgress = reportsProgress, ExportsParquet = isParquet };
        return RespondAsync(session, writer, isArray);
    }

    public static Task QueryStreamAsync(SqlApiSession session)
    {
        var http = session.Request.Http;
        var isArray = SqlApiJson.Accepts(http, SqlApiJson.PlainType) && !SqlApiJson.Accepts(http, SqlApiJson.DelimitedType);
        return SqlApiJson.Accepts(http, SqlApiJson.VersionedType)
            ? QueryAsync(session)
            : RespondAsync(session, new SqlArrayRowsWriter(http.Response.Body, isArray), isArray);
    }

    /// <summary>Runs the body's query, which may follow SET and DEFINE statements.</summary>
    public static async Task RunAsync(SqlApiSession session, SqlRequestBody body, SqlResultWriter writer)
    {
        if (session.Load(body) is not [.. var preamble, var statement] || !preamble.TrueForAll(session.TryApply))
        {
            throw SqlApiErrors.BadRequest("This route runs exactly one query. Only SET and DEFINE statements may precede it.");
        }

        var server = session.Server;
        try
        {
            session.Admit(statement);

            // Whether an INSERT ends or becomes a persistent query depends on the latest catalog.
            if (body.CommandSequenceNumber is not null || SqlQueries.IsInsert(statement))
            {
                await server.CatchUpAsync(body.CommandSequenceNumber, session.Cancellation);
            }

            // A GET carries no CSRF token, so it must not write.
            if (!server.IsTransient(statement)
                || (SqlQueries.IsInsert(statement) && HttpMethods.IsGet(session.Request.Http.Request.Method)))
            {
                throw new SqlException("This statement is not a query. Send it to /ksql.", statement.Span);
            }

            await using var query = await session.OpenQueryAsync(statement, statement.Text);
            await using var exported = writer.ExportsParquet ? server.ExportAsParquet(query) : null;
            await new SqlResultPump(query, writer, session).RunAsync();
        }
        catch (Exception error) when (SqlApiErrors.Translate(error) is { } problem)
        {
            throw new SqlStatementProblem(problem, statement.Text, []);
        }
    }

    private static async Task RespondAsync(SqlApiSession session, SqlResultWriter writer, bool isArray)
    {
        using (writer)
        {
            var http = session.Request.Http;
            http.Response.ContentType = writer is SqlFileWriter ? SqlApiJson.ParquetType
                : isArray ? SqlApiJson.ContentTypeFor(http) : SqlApiJson.DelimitedType;
            http.Response.Headers["X-Accel-Buffering"] = "no";
            await RunAsync(session, await session.Request.ReadJsonAsync(SqlRequestJson.Default.SqlRequestBody), writer);
        }
    }
}
