using System.Collections;
using System.Reflection;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.UserFunctions;

/// <summary>Turns a user's methods and classes into overloads. An unsupported one throws <see cref="NotSupportedException"/>.</summary>
internal static class SqlUserCalls
{
    public static SqlOverload OfMethod(MethodInfo method, UserFunctionAttribute attribute)
    {
        if (!method.IsStatic || method.ContainsGenericParameters)
        {
            throw new NotSupportedException("The method must be static, and must not be generic.");
        }

        var isTable = attribute is TableFunctionAttribute;
        var result = ResultOf(attribute, !isTable ? method.ReturnType : SqlClrMapping.ElementOf(method.ReturnType)
            ?? throw new NotSupportedException("A table function must return an array or an IEnumerable<T>."));
        var declared = method.GetParameters();
        var inputs = Array.ConvertAll(declared, parameter => SqlClrMapping.Of(parameter.ParameterType, SqlClrMapping.AnyDecimal));
        var isVariadic = declared is [.., var last] && last.IsDefined(typeof(ParamArrayAttribute));
        var parameters = declared.Select((parameter, i) => Describe(parameter, inputs[i].Type, isVariadic && i == declared.Length - 1));
        var invoker = MethodInvoker.Create(method);
        return new([.. parameters], result.Type) { CreateBody = call => arguments => Call(call, arguments.ToArray()) };

        object? Call(SqlCallSite call, object?[] arguments) => Guard(call.Name, () =>
        {
            var values = isVariadic ? [.. arguments[..(inputs.Length - 1)], arguments[(inputs.Length - 1)..]] : arguments;
            var returned = invoker.Invoke(null, new Span<object?>([.. inputs.Select((input, i) => input.ToClr(values[i]))]));
            return isTable && returned is not null ? Collect(call, (IEnumerable)returned, result) : result.ToSql(returned);
        });
    }

    public static SqlOverload OfAggregate(Type type, UserFunctionAttribute attribute)
    {
        var contracts = Array.FindAll(
            type.GetInterfaces(), one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IAggregateFunction<,,>));
        if (contracts is not [var contract] || type.ContainsGenericParameters || type.IsAbstract || type.GetConstructor([]) is null)
        {
            throw new NotSupportedException("The class must implement IAggregateFunction once, and have a parameterless constructor.");
        }

        var create = typeof(SqlUserCalls).GetMethod(nameof(Aggregate), BindingFlags.Static | BindingFlags.NonPublic)!;
        return (SqlOverload)create.MakeGenericMethod(contract.GetGenericArguments())
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [Activator.CreateInstance(type), attribute], null)!;
    }

    private static SqlClrMapping ResultOf(UserFunctionAttribute attribute, Type type) =>
        attribute.Precision is >= 1 and <= SqlDecimal.MaxPrecision && attribute.Scale >= 0 && attribute.Scale <= attribute.Precision
            ? SqlClrMapping.Of(type, SqlType.Decimal(attribute.Precision, attribute.Scale))
            : throw new NotSupportedException($"Precision must be from 1 to {SqlDecimal.MaxPrecision}, and Scale from 0 to Precision.");

    private static SqlFunctionParameter Describe(ParameterInfo parameter, SqlType type, bool isVariadic)
    {
        var nullability = new NullabilityInfoContext().Create(parameter);
        var acceptsNull = (isVariadic ? nullability.ElementType! : nullability).WriteState == NullabilityState.Nullable;
        return new(parameter.Name ?? "value", SqlTypePattern.Of(isVariadic ? type.Element : type), acceptsNull, isVariadic);
    }

    /// <summary>Stops at the size limit, because the sequence may never end.</summary>
    private static object?[] Collect(SqlCallSite call, IEnumerable rows, SqlClrMapping mapping)
    {
        List<object?> values = [];
        long size = 0;
        foreach (var row in rows)
        {
            values.Add(mapping.ToSql(row));
            call.CheckSize(size += sizeof(long) + SqlValues.EstimateSize(values[^1]));
        }

        return [.. values];
    }

    private static SqlOverload Aggregate<TInput, TState, TResult>(
        IAggregateFunction<TInput, TState, TResult> function, UserFunctionAttribute attribute)
    {
        var input = SqlClrMapping.Of(typeof(TInput), SqlClrMapping.AnyDecimal);
        var states = SqlClrMapping.Of(typeof(TState), SqlClrMapping.AnyDecimal);
        var result = ResultOf(attribute, typeof(TResult));
        var (name, initial) = (attribute.Name.ToUpperInvariant(), states.ToSql(function.Create()));
        return new([new("value", SqlTypePattern.Of(input.Type), AcceptsNull: false, IsVariadic: false)], result.Type)
        {
            CreateAggregation = call => new(states.Type, initial, Step(call, function.Add), (x, y) => call.Bounded(Merge(x, y)))
            {
                Subtract = function is ITableAggregateFunction<TInput, TState, TResult> table ? Step(call, table.Subtract) : null,
                Result = state => call.Bounded(Guard(name, () => result.ToSql(function.GetResult(Load(state))))),
                MayFail = true,
            },
        };

        Func<object?, object?, object?> Step(SqlCallSite call, Func<TState, TInput, TState> step) =>
            (state, value) => call.Bounded(Guard(name, () => states.ToSql(step(Load(state), (TInput)input.ToClr(value)!))));

        // No state can stand for two sessions that failed to merge, so the query must not continue.
        object? Merge(object? earlier, object? later)
        {
            try
            {
                return Guard(name, () => states.ToSql(function.Merge(Load(earlier), Load(later))));
            }
            catch (SqlValueException error)
            {
                throw new SqlException(error.Message, default, error);
            }
        }

        TState Load(object? state)
        {
            try
            {
                return (TState)states.ToClr(state)!;
            }
            catch (InvalidCastException error)
            {
                throw new SqlException(
                    $"The stored state of {name} is not a valid {states.Type}. Restore the earlier plug-in, or create the query again.",
                    default,
                    error);
            }
        }
    }

    private static object? Guard(string name, Func<object?> call)
    {
        try
        {
            return call();
        }
        catch (Exception error) when (error is not (SqlException or OutOfMemoryException))
        {
            throw new SqlValueException($"{name} failed: {error.GetBaseException().Message}", error);
        }
    }
}
