using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Compiles expressions over a source's row, to which the results of table functions are appended.</summary>
internal sealed class SqlScanScope(SqlScanSource scan, SqlQueryContext context)
{
    private readonly OrderedDictionary<SqlCall, SqlCompiledExpression> tableFunctions = [];

    /// <summary>Gets the source's slots that compiled expressions read.</summary>
    public HashSet<int> Reads { get; } = [];

    public SqlFunctionRegistry Functions => context.Functions;

    public int Width => scan.Fields.Count + tableFunctions.Count;

    public SqlExpressionCompiler Compiler => CreateCompiler(Resolve);

    public SqlExpressionCompiler CreateCompiler(Func<SqlExpression, SqlSlot?> resolve) => context.CreateCompiler(resolve, scan.IsTopic);

    /// <summary>Returns the type of an expression, which may contain aggregates.</summary>
    public SqlType TypeOf(SqlExpression expression) => CreateCompiler(node =>
        SqlSelectList.IsAggregate(node, Functions) ? new(0, Compiler.CompileAggregate((SqlCall)node).Type) : Resolve(node))
        .Compile(expression).Type;

    /// <summary>Spells each column in one way, so that equivalent expressions are equal.</summary>
    public SqlExpression Canonicalize(SqlExpression expression) => expression.Rewrite(node =>
        node is SqlColumnReference column && scan.IndexOf(column.Name) is >= 0 and var slot
            ? new SqlColumnReference(null, scan.Fields[slot].Name)
            : null);

    /// <summary>Repeats each row for the results of the table functions, which are zipped.</summary>
    public IEnumerable<object?[]> Explode(IEnumerable<object?[]> rows, Action<SqlValueException> onError)
    {
        return tableFunctions.Count == 0 ? rows : rows.SelectMany(Repeat);

        IEnumerable<object?[]> Repeat(object?[] row)
        {
            var memory = new SqlQueryMemory(context.Limits);
            var results = memory.Evaluate([.. tableFunctions.Values], row, onError).Select(static list => (object?[]?)list ?? []).ToArray();
            foreach (var index in Enumerable.Range(0, results.Max(static result => result.Length)))
            {
                for (var i = 0; i < results.Length; i++)
                {
                    row[scan.Fields.Count + i] = results[i].ElementAtOrDefault(index);
                }

                yield return row;
            }
        }
    }

    private SqlSlot? Resolve(SqlExpression node)
    {
        if (node is not SqlCall call || !Functions.IsTableFunction(call.Name))
        {
            return ResolveColumn(node);
        }

        if (scan.Source.IsTable)
        {
            throw new SqlException($"{call.Name} applies to streams and topics, not to tables.", call.Span);
        }

        tableFunctions.TryAdd(call, CreateCompiler(ResolveColumn).CompileTableFunction(call), out var index);
        return new(scan.Fields.Count + index, tableFunctions[call].Type.Element);
    }

    private SqlSlot? ResolveColumn(SqlExpression node)
    {
        var slot = scan.Resolve(node);
        if (slot is not null)
        {
            Reads.Add(slot.Index);
        }

        return slot;
    }
}
