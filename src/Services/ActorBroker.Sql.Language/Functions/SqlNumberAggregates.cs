using System.Numerics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The aggregate functions whose result is a count, a sum, an extreme or a statistic.</summary>
internal static class SqlNumberAggregates
{
    private static readonly SqlAggregation Count = Sum<long>(SqlType.BigInt) with
    {
        Add = (state, _) => (long)state! + 1,
        Subtract = (state, _) => (long)state! - 1,
    };

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Aggregate("COUNT", "Counts the rows, or the values that are not NULL. Supports tables.")
            .Fold("", "BIGINT", _ => Count)
            .Fold("ANY value", "BIGINT", _ => Count);
        registry.Aggregate("COUNT_DISTINCT", "Counts distinct values. Above 1,024 values, a continuous query has an error of about 1%.")
            .Fold("ANY value", "BIGINT", call => SqlDistinctSketch.Aggregation with { Buffer = Count.Distinct(call).Buffer });
        registry.Aggregate("SUM", "Returns the sum, or 0 without values. An INT or BIGINT sum wraps on overflow. Supports tables.")
            .Fold("INT x", "INT", _ => Sum<int>(SqlType.Int))
            .Fold("BIGINT x", "BIGINT", _ => Sum<long>(SqlType.BigInt))
            .Fold("DOUBLE x", "DOUBLE", _ => Sum<double>(SqlType.Double))
            .Fold("DECIMAL x", "DECIMAL", SumDecimals);
        registry.Aggregate("AVG", "Returns the mean, or 0 without values. Supports tables.").Fold("DOUBLE x", "DOUBLE", _ => Average());
        registry.Aggregate("MAX", "Returns the largest value.").Fold("T value", "T", call => Extreme(call, 1));
        registry.Aggregate("MIN", "Returns the smallest value.").Fold("T value", "T", call => Extreme(call, -1));
        foreach (var name in new[] { "STDDEV_SAMP", "STDDEV_SAMPLE" })
        {
            registry.Aggregate(name, "Returns the sample standard deviation, or 0 for fewer than two values. Supports tables.")
                .Fold("DOUBLE x", "DOUBLE", _ => Statistic(m => m.Count < 2 ? 0 : Math.Sqrt(Math.Max(0, m.SumXX) / (m.Count - 1))));
        }

        registry.Aggregate("CORRELATION", "Returns Pearson's correlation coefficient, or NaN if it is undefined. Supports tables.")
            .Fold("DOUBLE x, DOUBLE y", "DOUBLE", _ => Statistic(Correlation) with { Input = a => a.ToArray() });
    }

    private static SqlAggregation Sum<T>(SqlType type)
        where T : INumber<T> => new(type, T.Zero, (x, y) => (T)x! + (T)y!, (x, y) => (T)x! + (T)y!) { Subtract = (x, y) => (T)x! - (T)y! };

    private static SqlAggregation SumDecimals(SqlCallSite call)
    {
        // The extra digits hold the sum of as many rows as a BIGINT can count.
        var precision = Math.Min(call.Types[0].Precision + SqlCoercion.IntegerDigits(SqlType.BigInt), SqlDecimal.MaxPrecision);
        var type = call.ReturnType = SqlType.Decimal(precision, call.Types[0].Scale);
        return new(type, new SqlDecimal(0, type.Scale), Add, Add) { Subtract = (x, y) => (SqlDecimal)x! - (SqlDecimal)y! };

        static object Add(object? x, object? y) => (SqlDecimal)x! + (SqlDecimal)y!;
    }

    private static SqlAggregation Extreme(SqlCallSite call, int sign)
    {
        var pick = SqlNumberFunctions.Extreme(call.RequireExtremeOrder(), sign);
        return new(call.ReturnType, null, (x, y) => pick([x, y]), (x, y) => pick([x, y]));
    }

    // The state is [count, sum].
    private static SqlAggregation Average()
    {
        object?[] empty = [0.0, 0.0];
        return new(SqlType.Array(SqlType.Double), empty, (state, x) => Add(state, 1, (double)x!), (x, y) => Add(x, At(y, 0), At(y, 1)))
        {
            Subtract = (state, x) => At(state, 0) == 1 ? empty : Add(state, -1, -(double)x!),
            Result = state => At(state, 0) == 0 ? 0 : At(state, 1) / At(state, 0),
        };

        static object?[] Add(object? state, double count, double sum) => [At(state, 0) + count, At(state, 1) + sum];
    }

    private static double Correlation(Moments m) => m.Count < 2 ? double.NaN : Math.Clamp(m.SumXY / Math.Sqrt(m.SumXX * m.SumYY), -1, 1);

    private static SqlAggregation Statistic(Func<Moments, double> result) => new(
        SqlType.Array(SqlType.Double),
        default(Moments).ToState(),
        (state, input) => Moments.FromState(state).Merge(Moments.FromInput(input, 1)).ToState(),
        (left, right) => Moments.FromState(left).Merge(Moments.FromState(right)).ToState())
    {
        Subtract = (state, input) => Moments.FromState(state).Merge(Moments.FromInput(input, -1)).ToState(),
        Result = state => result(Moments.FromState(state)),
    };

    private static double At(object? numbers, int index) => (double)((object?[])numbers!)[index]!;

    /// <summary>Sums of products of deviations from the means. Unlike sums of squares, they stay accurate for large values.</summary>
    private readonly record struct Moments(double Count, double MeanX, double MeanY, double SumXX, double SumYY, double SumXY)
    {
        public static Moments FromState(object? s) => new(At(s, 0), At(s, 1), At(s, 2), At(s, 3), At(s, 4), At(s, 5));

        public static Moments FromInput(object? input, int weight) =>
            input is double x ? new(weight, x, 0, 0, 0, 0) : new(weight, At(input, 0), At(input, 1), 0, 0, 0);

        public object?[] ToState() => [Count, MeanX, MeanY, SumXX, SumYY, SumXY];

        public Moments Merge(Moments other)
        {
            var (total, dx, dy) = (Count + other.Count, other.MeanX - MeanX, other.MeanY - MeanY);
            var weight = Count * other.Count / total;
            return total == 0 ? default : new(
                total,
                MeanX + (dx * other.Count / total),
                MeanY + (dy * other.Count / total),
                SumXX + other.SumXX + (weight * dx * dx),
                SumYY + other.SumYY + (weight * dy * dy),
                SumXY + other.SumXY + (weight * dx * dy));
        }
    }
}
