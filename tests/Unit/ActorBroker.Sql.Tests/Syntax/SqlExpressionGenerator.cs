using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Syntax;

/// <summary>Combines edge values, and earlier expressions that compiled, with every operator and function.</summary>
internal sealed class SqlExpressionGenerator(Random random)
{
    private const int MaxReusedLength = 120;

    private static readonly IReadOnlyList<SqlFunction> Functions = SqlFunctionRegistry.Default.All;
    private static readonly string[] Templates = """
        # + #;# - #;# * #;# / #;# % #;# || #;-#;# = #;# < #;# AND #;# OR NOT #;# IS NULL;# IS DISTINCT FROM #;# BETWEEN # AND #;# IN (#, #)
        # LIKE # ESCAPE 'a';CASE WHEN # THEN # ELSE # END;CASE # WHEN # THEN # END;#[#];#->A;ARRAY[#, #];MAP(# := #);STRUCT(A := #)
        CAST(# AS INT);CAST(# AS BIGINT);CAST(# AS DOUBLE);CAST(# AS DECIMAL(4, 2));CAST(# AS STRING);CAST(# AS BOOLEAN);CAST(# AS DATE)
        CAST(# AS TIME);CAST(# AS TIMESTAMP);CAST(# AS ARRAY<INT>);CAST(# AS MAP<INT, STRING>);CAST(# AS STRUCT<A DOUBLE>)
        """.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private readonly Dictionary<SqlTypeKind, List<string>> operands = [];

    public static string[] EdgeValues { get; } = """
        NULL;TRUE;FALSE;0;1;-1;3;2147483647;-2147483648;9223372036854775807;-9223372036854775808;0.0;-1.25;99999999999999999999.9;0e0;1e308
        -25e-1;0e0 / 0e0;'';'a';'12';'😀';CHR('\ud800');'(a*)|';'$1';'$.a[0]';'{"a":[1e99999999999]}';'["\ud800",1]';'hex';'utf8';'+14'
        'y[-M[-d]]';'w';'HH z';'2026-01-31';'x://h:1/%ff?a#';TO_BYTES('', 'hex');TO_BYTES('ffffffff', 'hex');DATE '0001-01-01';TIME '23:59'
        TIMESTAMP '9999-12-31T23:59';FROM_UNIXTIME(-1);ARRAY[1, NULL];ARRAY['a', NULL];ARRAY_REMOVE(ARRAY[1], 1);STRUCT(A := 1)
        MAP('a' := 1, 'b' := NULL);'DESC'
        """.Split([';', '\n'], StringSplitOptions.TrimEntries);

    public void Remember(string sql, SqlType type)
    {
        if (sql.Length <= MaxReusedLength && !operands.TryAdd(type.Kind, [sql]))
        {
            operands[type.Kind].Add(sql);
        }
    }

    public string Next()
    {
        if (random.Next(3) == 0)
        {
            return Fill(() => Operand(null));
        }

        var function = Pick(Functions);
        var parameters = Pick(function.Overloads).Parameters.SelectMany(p => Enumerable.Repeat(p, p.IsVariadic ? random.Next(4) : 1));
        return $"{function.Name}({string.Join(", ", parameters.Select(parameter => Argument(parameter.Pattern)))})";
    }

    private string Argument(SqlTypePattern pattern)
    {
        if (!pattern.IsLambda)
        {
            return pattern.IsTimeUnit ? "DAYS" : Operand(Enum.TryParse(pattern.Name, ignoreCase: true, out SqlTypeKind kind) ? kind : null);
        }

        string[] names = [.. pattern.Arguments.Skip(1).Select((_, i) => $"X{i}")];
        return $"({string.Join(", ", names)}) => {Fill(() => random.Next(3) > 0 ? Pick(names) : Operand(null))}";
    }

    private string Fill(Func<string> operand) => Pick(Templates).Split('#').Aggregate((left, right) => $"{left}({operand()}){right}");

    // The edge values come first in each list, and must stay likely as the lists grow.
    private string Operand(SqlTypeKind? kind)
    {
        var choices = kind is { } wanted && random.Next(10) > 0 ? operands[wanted] : Pick(operands.Values.ToArray());
        return choices[random.Next(random.Next(2) == 0 ? Math.Min(20, choices.Count) : choices.Count)];
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];
}
