using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Reads record timestamps from the column that the TIMESTAMP property names.</summary>
internal static class SqlTimestamps
{
    /// <summary>Returns a function from the column's value to milliseconds, which throws <see cref="FormatException"/>.</summary>
    public static Func<object?, long>? Extractor(SqlSource source)
    {
        if (source.TimestampColumn is not { } column)
        {
            return null;
        }

        var parse = source.TimestampFormat is { } pattern ? Compile("STRINGTOTIMESTAMP", SqlType.String, pattern) : null;
        return value => Convert(value) is long timestampMs and >= 0
            ? timestampMs
            : throw new FormatException($"The TIMESTAMP column {column} of {source.Name} is NULL, malformed or before 1970.");

        object? Convert(object? value) => value switch
        {
            string => parse!.Evaluate([value], null),
            DateTime time => SqlTimes.ToMillis(time),
            _ => value,
        };
    }

    public static void CheckPattern(string pattern, SqlSpan span)
    {
        try
        {
            Compile("TIMESTAMPTOSTRING", SqlType.BigInt, pattern).Evaluate([0L]);
        }
        catch (Exception error) when (error is SqlException or SqlValueException)
        {
            throw new SqlException("TIMESTAMP_FORMAT must be a Java date pattern, such as 'yyyy-MM-dd HH:mm:ss'.", span, error);
        }
    }

    private static SqlCompiledExpression Compile(string function, SqlType input, string pattern) =>
        new SqlExpressionCompiler(node => node is SqlColumnReference ? new SqlSlot(0, input) : null, SqlLimits.Default)
            .Compile(new SqlCall(function, [new SqlColumnReference(null, "VALUE"), new SqlLiteral(pattern)]));
}
