using System.Numerics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The aggregate functions over the elements of each row's array.</summary>
internal static class SqlListAggregates
{
    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Aggregate("SUM_LIST", "Returns the SUM of the elements of all arrays. Supports tables.")
            .Fold("ARRAY<INT> array", "INT", Sum<int>)
            .Fold("ARRAY<BIGINT> array", "BIGINT", Sum<long>)
            .Fold("ARRAY<DOUBLE> array", "DOUBLE", Sum<double>)
            .Fold("ARRAY<DECIMAL> array", "DECIMAL", SumDecimals);
    }

    private static SqlAggregation Sum<T>(SqlCallSite call)
        where T : INumber<T> => Over(call.ReturnType, T.Zero, (x, y) => x + y, (x, y) => x - y);

    private static SqlAggregation SumDecimals(SqlCallSite call)
    {
        var element = call.Types[0].Element;
        var precision = Math.Min(element.Precision + SqlCoercion.IntegerDigits(SqlType.BigInt), SqlDecimal.MaxPrecision);
        call.ReturnType = SqlType.Decimal(precision, element.Scale);
        return Over(call.ReturnType, new SqlDecimal(0, element.Scale), (x, y) => x + y, (x, y) => x - y);
    }

    private static SqlAggregation Over<T>(SqlType type, T zero, Func<T, T, T> add, Func<T, T, T> subtract)
    {
        return new(type, zero, (state, array) => Fold(state, array, add), (x, y) => add((T)x!, (T)y!))
        {
            Subtract = (state, array) => Fold(state, array, subtract),
        };

        static T Fold(object? state, object? array, Func<T, T, T> step) =>
            SqlCollectionFunctions.Items(array).OfType<T>().Aggregate((T)state!, step);
    }
}
