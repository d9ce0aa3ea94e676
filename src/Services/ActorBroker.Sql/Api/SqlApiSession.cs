using System.Text.Json;
using ActorBroker.Http;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Queries;
using ActorBroker.Sql.Runtime;

namespace ActorBroker.Sql.Api;

/// <summary>One request's caller, properties and variables. The server keeps no session between requests.</summary>
/// <param name="cancellation">Canceled when the client disconnects, the service stops or the credential expires.</param>
internal sealed class SqlApiSession(SqlServer server, ServiceRequest request, CancellationToken cancellation)
{
    private const int MaxScriptLength = 4 << 20;

    public SqlServer Server => server;

    public ServiceRequest Request => request;

    public Caller Caller => request.Caller;

    public CancellationToken Cancellation => cancellation;

    public Dictionary<string, string> Properties { get; } = [];

    public Dictionary<string, string> Variables { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the streams and tables whose topics the caller may describe. A built-in stream appears with its topic.</summary>
    public IEnumerable<SqlSource> VisibleSources =>
        server.Catalog.Sources.Values.Where(source =>
            SqlServer.CanDescribe(Caller, source.Topic) && (!source.IsBuiltIn || server.Context.FindTopic(source.Topic) is not null));

    /// <summary>Applies DEFINE or UNDEFINE, and returns false for any other statement.</summary>
    public static bool TryDefine(Dictionary<string, string> variables, SqlStatement statement)
    {
        if (statement is DefineStatement define)
        {
            variables[define.Name] = define.Value;
        }
        else if (statement is UndefineStatement undefine)
        {
            variables.Remove(undefine.Name);
        }

        return statement is DefineStatement or UndefineStatement;
    }

    /// <summary>Applies the body's properties and variables, and parses all of its statements.</summary>
    public List<SqlStatement> Load(SqlRequestBody body)
    {
        SetAll(body.StreamsProperties);
        SetAll(body.Properties);
        foreach (var (name, value) in body.SessionVariables ?? [])
        {
            Variables[name] = TextOf(name, value);
        }

        return Parse(body.Ksql ?? body.Sql ?? throw SqlApiErrors.BadRequest("The body has no SQL text. Set the field ksql or sql."));
    }

    public void SetAll(Dictionary<string, JsonElement>? properties)
    {
        foreach (var (name, value) in (properties ?? []).Where(static property => property.Value.ValueKind != JsonValueKind.Null))
        {
            Set(name, TextOf(name, value));
        }
    }

    /// <summary>Applies SET, UNSET, DEFINE or UNDEFINE, and returns false for any other statement.</summary>
    public bool TryApply(SqlStatement statement)
    {
        switch (statement)
        {
            case SetStatement set:
                Set(set.Name, set.Value);
                return true;
            case UnsetStatement unset when SqlProperties.IsKnown(unset.Name):
                Properties.Remove(SqlProperties.Normalize(unset.Name));
                return true;
            case UnsetStatement unset:
                throw new SqlException($"Unknown property '{unset.Name}'. SHOW PROPERTIES lists those in effect.", unset.Span);
            default:
                return TryDefine(Variables, statement);
        }
    }

    /// <summary>Applies the console's restrictions. A statement counts as a change unless it is listed here.</summary>
    public void Admit(SqlStatement statement)
    {
        var isRead = SqlQueries.IsRead(statement) || statement is ShowStatement or DescribeSourceStatement or DescribeAllStatement
            or DescribeFunctionStatement or DescribeConnectorStatement or ExplainStatement or ExplainQueryStatement or SetStatement
            or UnsetStatement or DefineStatement or UndefineStatement or AssertTopicStatement or AssertSchemaStatement;
        request.ApplyConsoleRestrictions("This statement", changes: !isRead, returnsRecords: false);
    }

    /// <summary>Opens a transient query. On the console's port, it reads masked records.</summary>
    public async Task<SqlOpenQuery> OpenQueryAsync(SqlStatement statement, string text) =>
        await server.OpenQueryAsync(Caller, statement, text, Properties, cancellation, await request.FindConsoleMasksAsync());

    /// <summary>Lists the queries that the caller may see. An error can quote a record, so the console's masks hide its text.</summary>
    public async Task<IReadOnlyList<SqlQueryStatus>> ListQueriesAsync()
    {
        var statuses = await server.ListQueriesAsync(Caller, cancellation);
        try
        {
            request.ApplyConsoleRestrictions("The error's text", changes: false, returnsRecords: true);
            return statuses;
        }
        catch (ServiceException masked)
        {
            return
            [
                .. from status in statuses
                   select status with { Errors = [.. status.Errors.Select(error => error with { Message = masked.Message })] },
            ];
        }
    }

    private static string TextOf(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.Deserialize(SqlRequestJson.Default.String)!,
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        _ => throw SqlApiErrors.BadRequest($"The value of '{name}' must be a string, a number or a boolean."),
    };

    private void Set(string name, string value)
    {
        SqlProperties.Validate(name, value);
        Properties[SqlProperties.Normalize(name)] = value;
    }

    private List<SqlStatement> Parse(string script)
    {
        CheckLength(script.Length);
        var variables = new Dictionary<string, string>(Variables, Variables.Comparer);
        var statements = new List<SqlStatement>();
        long length = 0;
        foreach (var span in SqlScript.Split(script))
        {
            try
            {
                statements.Add(SqlStandardParser.ParseStatement(span, server.Limits, variables));
            }
            catch (SqlException error)
            {
                throw new SqlStatementProblem(SqlApiErrors.Translate(error)!, script[span.Start..span.End], []);
            }

            CheckLength(length += statements[^1].Text.Length);
            TryDefine(variables, statements[^1]);
        }

        return statements;
    }

    private void CheckLength(long length)
    {
        var max = Math.Max(MaxScriptLength, server.Limits.StatementSize.Value);
        if (length > max)
        {
            throw new ServiceException(
                413, "BAD_INPUT", $"The request has more than {max:N0} characters of SQL.",
                $"Split it into several requests, and keep each statement within {server.Limits.StatementSize.Setting}.");
        }
    }
}
