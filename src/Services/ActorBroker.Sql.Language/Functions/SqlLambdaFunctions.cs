using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Language.Functions.SqlCollectionFunctions;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions that apply lambdas. A lambda arrives as a <see cref="SqlFunctionBody"/>.</summary>
internal static class SqlLambdaFunctions
{
    private const string Category = "Lambdas";

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("FILTER", Category, "Returns the elements or entries for which the condition is true.")
            .Add("ARRAY<T> array, LAMBDA<T, BOOLEAN> condition", "ARRAY<T>", a => FilterArray(a[0], Lambda(a[1])))
            .Add("MAP<K, V> map, LAMBDA<K, V, BOOLEAN> condition", "MAP<K, V>", a => FilterMap(a[0], Lambda(a[1])));
        registry.Scalar("REDUCE", Category, "Folds the elements or entries into a state. A NULL collection returns the initial state.")
            .Add("ARRAY<T>? array, S initial, LAMBDA<S, T, S> step", "S", a => ReduceArray(a[0], a[1], Lambda(a[2])))
            .Add("MAP<K, V>? map, S initial, LAMBDA<S, K, V, S> step", "S", a => ReduceMap(a[0], a[1], Lambda(a[2])));
        registry.Scalar("TRANSFORM", Category, "Replaces each element, or each key and value. The new keys must be distinct.")
            .Bind("ARRAY<T> array, LAMBDA<T, R> element", "ARRAY<R>", TransformArray)
            .Bind("MAP<K, V> map, LAMBDA<K, V, L> key, LAMBDA<K, V, R> value", "MAP<L, R>", TransformMap);
    }

    private static SqlFunctionBody Lambda(object? argument) => (SqlFunctionBody)argument!;

    private static object?[] FilterArray(object? array, SqlFunctionBody test) => Array.FindAll(Items(array), item => test([item]) is true);

    private static SqlMap FilterMap(object? map, SqlFunctionBody test) =>
        ToMap(Entries(map).Where(entry => test([entry.Key, entry.Value]) is true));

    private static object? ReduceArray(object? array, object? initial, SqlFunctionBody step) =>
        Items(array).Aggregate(initial, (state, item) => step([state, item]));

    private static object? ReduceMap(object? map, object? initial, SqlFunctionBody step) =>
        Entries(map).Aggregate(initial, (state, entry) => step([state, entry.Key, entry.Value]));

    private static SqlFunctionBody TransformArray(SqlCallSite call) => a =>
    {
        var element = LimitTotalSize(Lambda(a[1]), call);
        return Array.ConvertAll(Items(a[0]), item => element([item]));
    };

    private static SqlFunctionBody TransformMap(SqlCallSite call) => a =>
    {
        var (key, value) = (LimitTotalSize(Lambda(a[1]), call), LimitTotalSize(Lambda(a[2]), call));
        var result = ToMap(Entries(a[0]).Select(entry => (key([entry.Key, entry.Value]), value([entry.Key, entry.Value]))));
        return result.Count == ((SqlMap)a[0]!).Count ? result : throw new SqlValueException("The lambda returned the same key twice.");
    };

    private static SqlFunctionBody LimitTotalSize(SqlFunctionBody lambda, SqlCallSite call)
    {
        long size = 0;
        return arguments =>
        {
            var result = lambda(arguments);
            call.CheckSize(size += SqlValues.EstimateSize(result));
            return result;
        };
    }
}
