using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions on numbers.</summary>
internal static class SqlNumberFunctions
{
    private const string Category = "Numbers";
    private const double EarthRadiusKm = 6371;
    private const double EarthRadiusMiles = 3959;

    public static void Register(SqlFunctionRegistry registry)
    {
        RegisterAnalytic(registry);
        RegisterRounding(registry);
        registry.Scalar("ABS", Category, "Returns the absolute value.")
            .Add("INT x", "INT", a => Math.Abs((int)a[0]!))
            .Add("BIGINT x", "BIGINT", a => Math.Abs((long)a[0]!))
            .Add("DOUBLE x", "DOUBLE", a => Math.Abs((double)a[0]!))
            .Add("DECIMAL x", "DECIMAL", a => a[0] is SqlDecimal { Unscaled.Sign: < 0 } negative ? -negative : a[0]);
        registry.Scalar("SIGN", Category, "Returns -1, 0 or 1 for a negative number, zero or a positive number.")
            .Add("DOUBLE x", "INT", a => (double)a[0]! switch { < 0 => -1, > 0 => 1, _ => 0 });
        registry.Scalar("GREATEST", Category, "Returns the largest argument that is not NULL.")
            .Bind("T? first, T?... others", "T", call => Extreme(call.RequireExtremeOrder(), 1));
        registry.Scalar("LEAST", Category, "Returns the smallest argument that is not NULL.")
            .Bind("T? first, T?... others", "T", call => Extreme(call.RequireExtremeOrder(), -1));
        registry.Scalar("RANDOM", Category, "Returns a random number that is at least 0 and less than 1.")
            .Add("", "DOUBLE", _ => Random.Shared.NextDouble())
            .Volatile();
        registry.Scalar("GEO_DISTANCE", Category, "Returns the great-circle distance between two points in 'KM' (the default) or 'MILES'.")
            .Add("DOUBLE lat1, DOUBLE lon1, DOUBLE lat2, DOUBLE lon2", "DOUBLE", a => CentralAngle(a) * EarthRadiusKm)
            .Add("DOUBLE lat1, DOUBLE lon1, DOUBLE lat2, DOUBLE lon2, STRING? unit", "DOUBLE", a => CentralAngle(a) * EarthRadius(a[4]));
    }

    /// <summary>Returns a function that finds the largest (sign 1) or smallest (sign -1) value, ignoring NULL.</summary>
    public static SqlFunctionBody Extreme(IComparer<object?> comparer, int sign) => values =>
    {
        object? best = null;
        foreach (var value in values)
        {
            best = best is null || (value is not null && Math.Sign(comparer.Compare(value, best)) == sign) ? value : best;
        }

        return best;
    };

    private static void RegisterAnalytic(SqlFunctionRegistry registry)
    {
        Unary("ACOS", "the inverse cosine, in radians", Math.Acos);
        Unary("ASIN", "the inverse sine, in radians", Math.Asin);
        Unary("ATAN", "the inverse tangent, in radians", Math.Atan);
        Unary("CBRT", "the cube root", CubeRoot);
        Unary("COS", "the cosine of an angle in radians", Math.Cos);
        Unary("COSH", "the hyperbolic cosine", Math.Cosh);
        Unary("COT", "the cotangent of an angle in radians", x => 1 / Math.Tan(x));
        Unary("DEGREES", "an angle converted from radians to degrees", double.RadiansToDegrees);
        Unary("EXP", "e raised to the power x", Math.Exp);
        Unary("LN", "the natural logarithm", Math.Log);
        Unary("LOG", "the logarithm to a base, which is 10 by default", Math.Log10)
            .Add("DOUBLE base, DOUBLE x", "DOUBLE", a => (double)a[0]! > 0 ? Math.Log((double)a[1]!, (double)a[0]!) : double.NaN);
        Unary("RADIANS", "an angle converted from degrees to radians", double.DegreesToRadians);
        Unary("SIN", "the sine of an angle in radians", Math.Sin);
        Unary("SINH", "the hyperbolic sine", Math.Sinh);
        Unary("SQRT", "the square root", Math.Sqrt);
        Unary("TAN", "the tangent of an angle in radians", Math.Tan);
        Unary("TANH", "the hyperbolic tangent", Math.Tanh);
        registry.Scalar("ATAN2", Category, "Returns the angle of the point (x, y), in radians.")
            .Add("DOUBLE y, DOUBLE x", "DOUBLE", a => Math.Atan2((double)a[0]!, (double)a[1]!));
        registry.Scalar("POWER", Category, "Raises a number to a power.")
            .Add("DOUBLE base, DOUBLE exponent", "DOUBLE", a => Math.Pow((double)a[0]!, (double)a[1]!));
        registry.Scalar("PI", Category, "Returns the number pi.").Add("", "DOUBLE", _ => Math.PI);

        SqlFunction Unary(string name, string result, Func<double, double> function) =>
            registry.Scalar(name, Category, $"Returns {result}.").Add("DOUBLE x", "DOUBLE", a => function((double)a[0]!));
    }

    private static void RegisterRounding(SqlFunctionRegistry registry)
    {
        AddDirected(registry.Scalar("CEIL", Category, "Rounds up to a whole number."), MidpointRounding.ToPositiveInfinity);
        AddDirected(registry.Scalar("FLOOR", Category, "Rounds down to a whole number."), MidpointRounding.ToNegativeInfinity);
        AddWithPlaces(
            registry.Scalar("ROUND", Category, "Rounds to a number of decimal places, 0 by default. Ties round toward positive infinity."),
            x => x - Math.Floor(x) >= 0.5 ? Math.Ceiling(x) : Math.Floor(x),
            (x, places) => (x + new SqlDecimal(5, places + 1)).Rescale(places, MidpointRounding.ToNegativeInfinity));
        AddWithPlaces(
            registry.Scalar("TRUNC", Category, "Rounds toward zero, to a number of decimal places, 0 by default."),
            Math.Truncate,
            Truncate)
            .Add("INT x, INT places", "INT", a => (int)Truncate(SqlCasts.ToDecimal(a[0]!), Places(a)).Rescale(0).Unscaled)
            .Add("BIGINT x, INT places", "BIGINT", a => (long)Truncate(SqlCasts.ToDecimal(a[0]!), Places(a)).Rescale(0).Unscaled);

        static SqlDecimal Truncate(SqlDecimal x, int places) => x.Rescale(places, MidpointRounding.ToZero);
    }

    private static void AddDirected(SqlFunction function, MidpointRounding direction) => function
        .Add("INT x", "INT", a => a[0])
        .Add("BIGINT x", "BIGINT", a => a[0])
        .Add("DOUBLE x", "DOUBLE", a => Math.Round((double)a[0]!, direction))
        .Bind("DECIMAL x", "DECIMAL", call => RoundDecimal(call, call.Types[0].Scale, (x, _) => x.Rescale(0, direction)));

    private static SqlFunction AddWithPlaces(
        SqlFunction function, Func<double, double> whole, Func<SqlDecimal, int, SqlDecimal> round) => function
        .Add("BIGINT x", "BIGINT", a => a[0])
        .Bind("DOUBLE x", "BIGINT", call => !call.IsStandard ? a => long.CreateSaturating(whole((double)a[0]!))
            : a => Math.Abs((double)a[0]!) < long.MaxValue ? (long)Math.CopySign(whole(Math.Abs((double)a[0]!)), (double)a[0]!)
            : throw new SqlOverflowException(call.Name, call.Span))
        .Bind("DECIMAL x", "DECIMAL", call => RoundDecimal(call, 0, Mirror(call, round)))
        .Bind("DOUBLE x, INT places", "DOUBLE", call => a =>
            double.IsFinite((double)a[0]!) ? Mirror(call, round)(SqlDecimal.From((double)a[0]!), Places(a)).ToDouble() : a[0])
        .Bind("DECIMAL x, INT places", "DECIMAL", call => RoundDecimal(call, call.Types[0].Scale, Mirror(call, round)));

    /// <summary>In standard SQL, a negative number rounds as its absolute value does.</summary>
    private static Func<SqlDecimal, int, SqlDecimal> Mirror(SqlCallSite call, Func<SqlDecimal, int, SqlDecimal> round) =>
        call.IsStandard ? (x, places) => x.Unscaled.Sign < 0 ? -round(-x, places) : round(x, places) : round;

    private static SqlFunctionBody RoundDecimal(SqlCallSite call, int scale, Func<SqlDecimal, int, SqlDecimal> round)
    {
        // Rounding 9.9 needs one more integer digit.
        call.ReturnType = SqlCoercion.BoundedDecimal(SqlCoercion.IntegerDigits(call.Types[0]) + 1, scale);
        return a => round((SqlDecimal)a[0]!, Places(a)).Fit(call.ReturnType);
    }

    private static int Places(ReadOnlySpan<object?> arguments) =>
        arguments is [_, int places] ? Math.Clamp(places, -SqlDecimal.MaxPrecision - 1, SqlDecimal.MaxPrecision) : 0;

    // The C library's result can be inexact even for a perfect cube.
    private static double CubeRoot(double x) => Math.Round(Math.Cbrt(x)) is var root && root * root * root == x ? root : Math.Cbrt(x);

    private static double CentralAngle(ReadOnlySpan<object?> a)
    {
        var (lat1, lon1, lat2, lon2) = (Radians(a[0], 90), Radians(a[1], 180), Radians(a[2], 90), Radians(a[3], 180));
        return 2 * Math.Asin(Math.Sqrt(Math.Min(1, Haversine(lat2 - lat1) + (Math.Cos(lat1) * Math.Cos(lat2) * Haversine(lon2 - lon1)))));

        static double Haversine(double angle) => Math.Pow(Math.Sin(angle / 2), 2);

        static double Radians(object? degrees, int max) => Math.Abs((double)degrees!) <= max
            ? double.DegreesToRadians((double)degrees)
            : throw new SqlValueException("A latitude must be between -90 and 90 degrees, and a longitude between -180 and 180.");
    }

    private static double EarthRadius(object? unit) => ((string?)unit)?.Trim().ToUpperInvariant() switch
    {
        null or "" or "KM" or "KILOMETER" or "KILOMETERS" or "KILOMETRE" or "KILOMETRES" => EarthRadiusKm,
        "MI" or "MILE" or "MILES" => EarthRadiusMiles,
        _ => throw new SqlValueException("The unit must be 'KM' or 'MILES'."),
    };
}
