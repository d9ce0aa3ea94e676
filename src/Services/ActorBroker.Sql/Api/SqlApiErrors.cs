using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Api;

/// <summary>The failure of a statement, with the results of the statements before it.</summary>
internal sealed class SqlStatementProblem : ServiceException
{
    public SqlStatementProblem(ServiceException cause, string statementText, IReadOnlyList<JsonElement> entities)
        : base(cause.Status, cause.Error, cause.Message, cause.Hint, cause.InnerException) =>
        (Code, StatementText, Entities) = (cause.Code, statementText, entities);

    public string StatementText { get; }

    public IReadOnlyList<JsonElement> Entities { get; }
}

/// <summary>Maps exceptions to ksqlDB's error responses.</summary>
internal static class SqlApiErrors
{
    public const int QuerySentToKsql = 40002;

    private const int BadStatement = 40001;
    private const int DeniedByAcls = 40301;
    private const int NotReady = 50302;

    public static ServiceException BadRequest(string message) => new(400, "BAD_INPUT", message);

    public static SqlException Terminated() => new("The query was terminated before it had read all records.");

    /// <summary>Returns null for a cancellation or a bug, which the host handles.</summary>
    public static ServiceException? Translate(Exception error) => error switch
    {
        ServiceException problem => problem,
        SqlException { InnerException: KafkaException or ServiceException }
            when Translate(error.InnerException) is { Status: 403 } denied =>
            denied,
        SqlException sql => new(400, "BAD_STATEMENT", sql.Render(), cause: sql) { Code = BadStatement },
        SqlValueException => new(400, "BAD_STATEMENT", error.Message) { Code = BadStatement },
        KafkaException failure => ServiceException.From(failure),
        RetriableConnectException or TimeoutException => new(503, "UNAVAILABLE", error.Message, "Retry the request."),
        JsonException => BadRequest($"Invalid JSON: {error.Message}"),
        _ => null,
    };

    public static int CodeOf(ServiceException problem) => problem switch
    {
        { Code: { } code } when code / 100 == problem.Status => code,
        { Status: 403 } when problem.Error.EndsWith("AUTHORIZATION_FAILED", StringComparison.Ordinal) => DeniedByAcls,
        { Status: 503 } => NotReady,
        _ => problem.Status * 100,
    };

    public static string MessageOf(ServiceException problem) =>
        problem.Hint is null ? problem.Message : $"{problem.Message.TrimEnd('.')}. {problem.Hint}";

    public static JsonObject ToJson(ServiceException problem)
    {
        var (code, message) = (CodeOf(problem), MessageOf(problem));
        var json = problem is SqlStatementProblem { StatementText: var statementText, Entities: var entities }
            ? SqlApiJson.Typed("statement_error", new { error_code = code, message, statementText, entities })
            : SqlApiJson.Typed("generic_error", new { error_code = code, message });
        if (problem.InnerException is SqlException { Span: { IsKnown: true } span })
        {
            json["position"] = new JsonObject
            {
                ["line"] = span.Line, ["column"] = span.Column, ["offset"] = span.Start, ["length"] = span.Length,
            };
        }

        return json;
    }
}
