using System.Numerics;

namespace ActorBroker.Queues.Filters;

/// <summary>The arithmetic and comparison operators. As on Azure, their operand types and conversions are those of C#.</summary>
internal static class RuleOperators
{
    /// <summary>Repeated concatenation would otherwise grow exponentially.</summary>
    private const int MaxTextLength = 32_768;

    /// <summary>Applies one of <c>+ - * / % = != &lt; &lt;= &gt; &gt;=</c>.</summary>
    /// <exception cref="RuleException">The operator does not apply to the types.</exception>
    /// <exception cref="ArithmeticException">An integer overflows or is divided by zero.</exception>
    public static object? Apply(string operation, object? left, object? right) => (left, right, operation) switch
    {
        (UnknownValue, _, _) or (_, UnknownValue, _) => RuleValues.Unknown,
        (string, _, "+") or (_, string, "+") => Concatenate(RuleValues.TextOf(left), RuleValues.TextOf(right)),
        (null, _, _) or (_, null, _) => operation switch
        {
            "=" or "!=" => Equate(operation, left == right),
            "<" or "<=" or ">" or ">=" => RuleValues.Of(false),
            _ => null,
        },
        (Guid id, string text, "=" or "!=") => Equate(operation, id == Guid.Parse(text)),
        (string text, Guid id, "=" or "!=") => Equate(operation, id == Guid.Parse(text)),
        _ => TryApply(operation, left, right) ?? throw new RuleException(
            $"The operator {operation} cannot be applied to operands of type {left.GetType().Name} and {right.GetType().Name}."),
    };

    /// <summary>Compares as a correlation filter does, for which values of unrelated types are merely different.</summary>
    public static bool AreEqual(object? left, object? right) =>
        left is null || right is null ? left == right : TryApply("=", left, right) is true;

    /// <summary>Applies a unary <c>+</c> or <c>-</c>.</summary>
    public static object? ApplySign(string sign, object? value) => value switch
    {
        null or UnknownValue => value,
        TimeSpan span => sign == "-" ? -span : span,
        _ => TryApply("*", sign == "-" ? -1 : 1, value)
            ?? throw new RuleException($"The operator {sign} cannot be applied to an operand of type {value.GetType().Name}."),
    };

    /// <returns>Null if the operator does not apply to the types.</returns>
    private static object? TryApply(string operation, object left, object right) => (left, right, operation) switch
    {
        (string, string, "=" or "!=") or (bool, bool, "=" or "!=") or (Guid, Guid, "=" or "!=") or (Uri, Uri, "=" or "!=") =>
            Equate(operation, left.Equals(right)),
        (byte[] one, byte[] other, "=" or "!=") => Equate(operation, one.AsSpan().SequenceEqual(other)),
        (TimeSpan one, TimeSpan other, "+") => one + other,
        (TimeSpan one, TimeSpan other, "-") => one - other,
        (TimeSpan one, TimeSpan other, _) => Compare(operation, one.Ticks, other.Ticks),
        (DateTime time, TimeSpan span, "+" or "-") => time + (operation == "+" ? span : -span),
        (DateTimeOffset time, TimeSpan span, "+" or "-") => time + (operation == "+" ? span : -span),
        (DateTime or DateTimeOffset, DateTime or DateTimeOffset, "-") => TimeSpan.FromTicks(TicksOf(left) - TicksOf(right)),
        (DateTime or DateTimeOffset, DateTime or DateTimeOffset, _) => Compare(operation, TicksOf(left), TicksOf(right)),
        _ when !IsNumber(left) || !IsNumber(right) => null,
        (decimal, float or double, _) or (float or double, decimal, _) => null,
        (decimal, _, _) or (_, decimal, _) => Calculate<decimal>(operation, left, right),
        (double, _, _) or (_, double, _) => Calculate<double>(operation, left, right),
        (float, _, _) or (_, float, _) => Calculate<float>(operation, left, right),
        (ulong, _, _) or (_, ulong, _) => IsSigned(left) || IsSigned(right) ? null : Calculate<ulong>(operation, left, right),
        (long or uint, _, _) or (_, long or uint, _) => Calculate<long>(operation, left, right),
        _ => Calculate<int>(operation, left, right),
    };

    private static object? Calculate<T>(string operation, object left, object right)
        where T : struct, INumber<T>
    {
        var (one, other) = (Widen<T>(left), Widen<T>(right));
        return operation switch
        {
            "+" => checked(one + other),
            "-" => checked(one - other),
            "*" => checked(one * other),
            "/" => one / other,
            "%" => one % other,
            _ => Compare(operation, one, other),
        };
    }

    private static object? Compare<T>(string operation, T one, T other)
        where T : INumber<T> => operation switch
        {
            "=" or "!=" => Equate(operation, one == other),
            "<" => RuleValues.Of(one < other),
            "<=" => RuleValues.Of(one <= other),
            ">" => RuleValues.Of(one > other),
            ">=" => RuleValues.Of(one >= other),
            _ => null,
        };

    private static T Widen<T>(object number)
        where T : struct, INumber<T> => number switch
        {
            T same => same,
            float single => T.CreateChecked(single),
            ulong large => T.CreateChecked(large),
            char letter => T.CreateChecked(letter),
            _ => T.CreateChecked(Messages.FieldTable.AsInteger(number)!.Value),
        };

    private static object Equate(string operation, bool areEqual) => RuleValues.Of(areEqual == (operation == "="));

    private static string Concatenate(string left, string right) => left.Length + right.Length <= MaxTextLength
        ? left + right
        : throw new RuleException($"A concatenation can have at most {MaxTextLength} characters.");

    private static long TicksOf(object time) => time is DateTimeOffset offset ? offset.UtcTicks : ((DateTime)time).Ticks;

    private static bool IsSigned(object value) => value is sbyte or short or int or long;

    private static bool IsNumber(object value) =>
        IsSigned(value) || value is byte or ushort or uint or ulong or char or float or double or decimal;
}
