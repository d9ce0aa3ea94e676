using System.Text.Json.Nodes;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Analytics.Rewriting.DuckDbNodes;

namespace ActorBroker.Sql.Analytics.Rewriting;

/// <summary>
/// Extracts what a WHERE clause requires of one relation's time, partition and offset, since DuckDB passes no filter to a table
/// function. It also lets a time column, which is a number, be compared with a timestamp.
/// </summary>
/// <param name="evaluate">Returns the value of an expression that has no columns.</param>
internal sealed class DuckDbConditions(DuckDbReference reference, Func<JsonNode, Task<object?>> evaluate)
{
    /// <summary>A condition that can be true for any record.</summary>
    private static readonly SqlExpression Other = new SqlCall("OTHER", []);

    private static readonly string[] ClockWords = ["CURRENT_DATE", "CURRENT_TIMESTAMP", "LOCALTIMESTAMP"];
    private static readonly string[] VolatileFunctions = ["random", "uuid", "uuidv4", "uuidv7", "gen_random_uuid", "nextval", "setseed"];

    private static readonly Dictionary<string, SqlBinaryOperator> Comparisons = new()
    {
        ["COMPARE_EQUAL"] = SqlBinaryOperator.Equal,
        ["COMPARE_NOTEQUAL"] = SqlBinaryOperator.NotEqual,
        ["COMPARE_LESSTHAN"] = SqlBinaryOperator.Less,
        ["COMPARE_LESSTHANOREQUALTO"] = SqlBinaryOperator.LessOrEqual,
        ["COMPARE_GREATERTHAN"] = SqlBinaryOperator.Greater,
        ["COMPARE_GREATERTHANOREQUALTO"] = SqlBinaryOperator.GreaterOrEqual,
    };

    /// <summary>Gets whether the relation has window bounds. In any other, a column of that name is ordinary.</summary>
    public bool HasWindow { get; init; }

    /// <summary>Returns a condition that holds for every record that can reach the result, or null.</summary>
    public async Task<SqlExpression?> ExtractAsync()
    {
        if (reference.Select is null || reference.Node.Items("column_name_alias") is not [])
        {
            return null;
        }

        var listed = reference.Select.Items("select_list").Concat(reference.Select.Items("group_expressions")).SelectMany(Descendants);
        foreach (var node in listed.Where(static node => node.Text("class") is "COMPARISON" or "BETWEEN"
            && ChildrenOf(node).Any(static operand => NamesOf(operand) is not [])).ToList())
        {
            await ConvertAsync(node);
        }

        if (reference.Select["where_clause"] is not { } where)
        {
            return null;
        }

        // In these joins and samples, a record that fails the condition can still change which others are in the result.
        var condition = await ConvertAsync(where);
        var isSafe = reference.Node["sample"] is null && reference.Select["sample"] is null && reference.Joins.All(static join =>
            join.Text("ref_type") is "REGULAR" or "CROSS" or "NATURAL" && join["sample"] is null && join.Text("alias") is "");
        return isSafe ? condition : null;
    }

    private static bool IsConstant(JsonNode node) => Descendants(node).TrueForAll(static part =>
        part.Text("class") is not ("SUBQUERY" or "WINDOW" or "STAR" or "POSITIONAL_REFERENCE")
        && !VolatileFunctions.Contains(part.Text("function_name"))
        && (NamesOf(part) is [] || (NamesOf(part) is [var word] && ClockWords.Contains(word.ToUpperInvariant()))));

    private static long? ToNumber(object? value, bool isTime) => value switch
    {
        int number => number,
        long number => number,
        DateTime timestamp when isTime => SqlTimes.ToMillis(timestamp),
        DateOnly date when isTime => SqlTimes.ToMillis(date.ToDateTime(default)),
        string text when isTime => SqlTimes.ToMillis(ParseTimestamp(text)),
        _ => null,
    };

    private static DateTime ParseTimestamp(string text)
    {
        try
        {
            return SqlTimes.ParseTimestamp(text);
        }
        catch (SqlValueException error)
        {
            throw new SqlException(error.Message);
        }
    }

    private async Task<SqlExpression> ConvertAsync(JsonNode node)
    {
        var type = node.Text("type");
        if (type is "CONJUNCTION_AND" or "CONJUNCTION_OR" or "OPERATOR_NOT")
        {
            List<SqlExpression> terms = [];
            foreach (var child in node.Items("children"))
            {
                terms.Add(await ConvertAsync(child));
            }

            return type == "OPERATOR_NOT" ? Other : Connect(type == "CONJUNCTION_OR" ? SqlBinaryOperator.Or : SqlBinaryOperator.And, terms);
        }

        List<JsonNode> operands = type switch
        {
            "COMPARE_BETWEEN" => [node["input"]!, node["lower"]!, node["upper"]!],
            "COMPARE_IN" or "COMPARE_NOT_IN" => node.Items("children"),
            _ => Comparisons.ContainsKey(type) ? [node["left"]!, node["right"]!] : [],
        };
        return await ConvertOperandsAsync(operands) is not { } values ? Other : type switch
        {
            "COMPARE_BETWEEN" => new SqlBetween(values[0], values[1], values[2], false),
            "COMPARE_IN" or "COMPARE_NOT_IN" => new SqlIn(values[0], [.. values.Skip(1)], type != "COMPARE_IN"),
            _ => new SqlBinary(Comparisons[type], values[0], values[1]),
        };

        static SqlExpression Connect(SqlBinaryOperator op, List<SqlExpression> terms) => terms is [var only]
            ? only
            : new SqlBinary(op, Connect(op, terms[..(terms.Count / 2)]), Connect(op, terms[(terms.Count / 2)..]));
    }

    /// <summary>Returns null unless one operand is a pseudo column and the others are constants. Those then become numbers.</summary>
    private async Task<List<SqlExpression>?> ConvertOperandsAsync(List<JsonNode> operands)
    {
        if (operands.FindAll(static operand => !IsConstant(operand)) is not [var variable] || ColumnOf(variable) is not var (name, column))
        {
            return null;
        }

        var numbers = new Dictionary<JsonNode, long>();
        foreach (var operand in operands.Where(operand => operand != variable))
        {
            var value = operand.Text("class") == "CONSTANT" && long.TryParse(operand["value"]!["value"]?.ToJsonString(), out var literal)
                && operand["value"]!["type"].Text("id") is "INTEGER" or "BIGINT" ? literal : await evaluate(operand);
            if (ToNumber(value, isTime: name is not ("ROWPARTITION" or "ROWOFFSET")) is not { } number)
            {
                return null;
            }

            numbers[operand] = number;
        }

        foreach (var operand in operands)
        {
            Replace(operand, operand == variable ? (JsonObject)column.DeepClone() : Constant("BIGINT", JsonValue.Create(numbers[operand])));
        }

        return operands.ConvertAll(SqlExpression (operand) =>
            operand == variable ? new SqlColumnReference(null, name) : new SqlLiteral(numbers[operand]));
    }

    /// <summary>Returns the pseudo column that an operand reads, as it is or converted to a timestamp.</summary>
    private (string Name, JsonNode Column)? ColumnOf(JsonNode operand)
    {
        var isConverted = operand.Text("function_name") == "epoch_ms" && operand.Items("children").Count == 1;
        var column = isConverted ? operand.Items("children")[0] : operand;
        var name = NamesOf(column) switch
        {
            [var bare] when !reference.Joins.Any() => bare.ToUpperInvariant(),
            [var owner, var qualified] when owner.Equals(reference.Alias, StringComparison.OrdinalIgnoreCase) =>
                qualified.ToUpperInvariant(),
            _ => null,
        };
        return name is "ROWTIME" || (name is "ROWPARTITION" or "ROWOFFSET" && !isConverted)
            || (name is "WINDOWSTART" or "WINDOWEND" && HasWindow) ? (name, column) : null;
    }
}
