using System.Runtime.InteropServices;
using System.Text.Json;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Runtime;

namespace ActorBroker.Sql.Api;

/// <summary>Executes the statements of a request to <c>/ksql</c> in order, until one fails.</summary>
internal sealed class SqlScriptRunner(SqlApiSession session)
{
    private readonly SqlServer server = session.Server;
    private readonly List<JsonElement> entities = [];
    private long responseBytes;

    public async Task<object> RunAsync()
    {
        var body = await session.Request.ReadJsonAsync(SqlRequestJson.Default.SqlRequestBody);
        var statements = session.Load(body);
        await ForEachAsync(statements, AdmitAsync);
        if (body.CommandSequenceNumber is { } number)
        {
            await server.CatchUpAsync(number, session.Cancellation);
        }

        await server.CatchUpAsync(null, session.Cancellation);
        await ForEachAsync(statements, RunAsync);
        return entities;
    }

    private async Task ForEachAsync(List<SqlStatement> statements, Func<SqlStatement, Task> action)
    {
        foreach (var statement in statements)
        {
            session.Cancellation.ThrowIfCancellationRequested();
            try
            {
                await action(statement);
            }
            catch (Exception error) when (SqlApiErrors.Translate(error) is { } problem)
            {
                throw new SqlStatementProblem(problem, statement.Text, entities);
            }
        }
    }

    private async Task AdmitAsync(SqlStatement statement)
    {
        session.Admit(statement);
        if (((statement as ExplainStatement)?.Statement ?? statement) is StandardStatement standard)
        {
            await server.CheckSyntaxAsync(session.Caller, standard, session.Cancellation);
        }

        if (SqlQueries.IsRead(statement))
        {
            throw new ServiceException(
                400, "BAD_STATEMENT", "/ksql does not run SELECT or PRINT. Send the query to /query or /query-stream.")
            {
                Code = SqlApiErrors.QuerySentToKsql,
            };
        }
    }

    private async Task RunAsync(SqlStatement statement)
    {
        var maxBytes = server.Context.Options.Http.MaxBodyBytes;
        if (responseBytes > maxBytes)
        {
            throw new ServiceException(
                413, "RESPONSE_TOO_LARGE", $"The results of the earlier statements exceed {maxBytes} bytes (http.max-body-size).",
                "Send the remaining statements in another request.");
        }

        if (statement is InsertValuesStatement insert)
        {
            await session.Caller.WaitForWriteQuotaAsync(session.Cancellation);
            await SqlRowInserter.InsertAsync(insert, server.ContextOf(session.Caller, session.Properties), session.Cancellation);
        }
        else if (!session.TryApply(statement))
        {
            entities.Add((await ExecuteAsync(statement)).ToJson(statement.Text));
            responseBytes += JsonMarshal.GetRawUtf8Value(entities[^1]).Length;
        }
    }

    private Task<SqlEntity> ExecuteAsync(SqlStatement statement) => statement switch
    {
        ShowStatement show => new SqlListings(session).ShowAsync(show),
        DescribeFunctionStatement describe => Task.FromResult(SqlListings.DescribeFunction(server.Functions, describe.Name)),
        DescribeSourceStatement describe => new SqlDescriptions(session).DescribeAsync(describe.Name, describe.Extended),
        DescribeAllStatement all => new SqlDescriptions(session).DescribeAllAsync(all.Kind == SqlSourceKind.Table, all.Extended),
        ExplainStatement explain => new SqlQueryDescriptions(session).ExplainAsync(explain.Statement),
        ExplainQueryStatement explain => new SqlQueryDescriptions(session).ExplainAsync(explain.QueryId),
        AssertTopicStatement assertion => new SqlAssertions(session).AssertAsync(assertion),
        AssertSchemaStatement assertion => new SqlAssertions(session).AssertAsync(assertion),
        CreateConnectorStatement create => new SqlConnectorStatements(session).CreateAsync(create),
        DropConnectorStatement drop => new SqlConnectorStatements(session).DropAsync(drop),
        DescribeConnectorStatement describe => new SqlConnectorStatements(session).DescribeAsync(describe.Name),
        InsertSelectStatement or StandardStatement when server.IsTransient(statement) => CopyAsync(statement),
        _ => ChangeAsync(statement),
    };

    private async Task<SqlEntity> ChangeAsync(SqlStatement statement) =>
        SqlEntity.Of(await server.ExecuteAsync(session.Caller, statement, statement.Text, session.Properties, session.Cancellation));

    private async Task<SqlEntity> CopyAsync(SqlStatement insert)
    {
        await using var query = await session.OpenQueryAsync(insert, insert.Text);
        try
        {
            var summary = (await query.ReadAsync(query.Closed).SingleAsync())[0].Values;
            var (topic, records, progress) = (summary[0], summary[1], query.Result.Progress);
            return SqlEntity.Of(new SqlCommandResult($"topic/{topic}/execute", $"Wrote {records} record(s) to {topic}.", -1, null)) with
            {
                Warning = progress.Warning,
            };
        }
        catch (OperationCanceledException) when (query.Closed.IsCancellationRequested && !session.Cancellation.IsCancellationRequested)
        {
            throw SqlApiErrors.Terminated();
        }
    }
}
