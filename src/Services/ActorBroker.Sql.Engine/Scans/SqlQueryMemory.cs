using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Accounts for the rows and state that one transient query holds.</summary>
internal sealed class SqlQueryMemory(SqlLimits limits, Action<long>? resized = null)
{
    /// <summary>The cost of an entry in a hash table or heap, including unused capacity.</summary>
    public const int EntryBytes = 64;

    private readonly SqlLimit limit = limits.QueryMemory;
    private long usedBytes;

    public void Hold(object?[] row) => Resize(EntryBytes + SqlValues.EstimateSize(row, limit.Value));

    public void Release(object?[] row) => Resize(-EntryBytes - SqlValues.EstimateSize(row, limit.Value));

    public void ReleaseAll() => Resize(-usedBytes);

    public void Resize(long changeBytes)
    {
        usedBytes += changeBytes;
        resized?.Invoke(changeBytes);
        if (changeBytes > 0)
        {
            limit.Check(usedBytes, "The query's memory");
        }
    }

    /// <summary>Computes a new row. Each value has a size limit of its own, but a row can have many values.</summary>
    public object?[] Evaluate(SqlCompiledExpression[] expressions, object?[] input, Action<SqlValueException> onError)
    {
        var (row, bytes) = (new object?[expressions.Length], usedBytes);
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = expressions[i].Evaluate(input, onError);
            limit.Check(bytes += SqlValues.EstimateSize(row[i], limit.Value), "The query's memory");
        }

        return row;
    }
}
