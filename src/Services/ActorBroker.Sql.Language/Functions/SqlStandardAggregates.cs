using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>Standard SQL's rules for the aggregates of a scan: too few values give NULL, and a sum never wraps.</summary>
internal static class SqlStandardAggregates
{
    public static SqlAggregation Adapt(SqlAggregation aggregation, SqlCallSite call) => (call.Name, call.ReturnType.Kind) switch
    {
        _ when !call.IsStandard => aggregation,
        ("SUM", SqlTypeKind.Int or SqlTypeKind.BigInt) => aggregation with { Buffer = () => new AtLeast(1, new ExactSum(call)) },
        ("SUM_LIST", SqlTypeKind.Int or SqlTypeKind.BigInt) =>
            aggregation with { Buffer = () => new EachElement(new AtLeast(1, new ExactSum(call)), static item => item) },
        ("SUM_LIST", _) =>
            aggregation with { Buffer = () => new EachElement(new AtLeast(1, aggregation.CreateBuffer()), static item => new[] { item }) },
        ("SUM" or "AVG" or "CORRELATION", _) => aggregation with { Buffer = () => new AtLeast(1, aggregation.CreateBuffer()) },
        ("STDDEV_SAMP" or "STDDEV_SAMPLE", _) => aggregation with { Buffer = () => new AtLeast(2, aggregation.CreateBuffer()) },
        _ => aggregation,
    };

    private sealed class AtLeast(int minimum, ISqlAggregateBuffer inner) : ISqlAggregateBuffer
    {
        private long count;

        public long Size => inner.Size;

        public void Add(object? input)
        {
            count++;
            inner.Add(input);
        }

        public object? Result() => count < minimum ? null : inner.Result();
    }

    private sealed class EachElement(ISqlAggregateBuffer inner, Func<object, object> toInput) : ISqlAggregateBuffer
    {
        public long Size => inner.Size;

        public void Add(object? input)
        {
            foreach (var item in SqlCollectionFunctions.Items(input).OfType<object>())
            {
                inner.Add(toInput(item));
            }
        }

        public object? Result() => inner.Result();
    }

    private sealed class ExactSum(SqlCallSite call) : ISqlAggregateBuffer
    {
        private Int128 sum;

        public long Size => 48;

        public void Add(object? input) => sum += input is int small ? small : (long)input!;

        public object? Result() => call.ReturnType.Kind switch
        {
            SqlTypeKind.Int when sum == (int)sum => (object)(int)sum,
            SqlTypeKind.BigInt when sum == (long)sum => (long)sum,
            _ => throw new SqlOverflowException("SUM", call.Span),
        };
    }
}
