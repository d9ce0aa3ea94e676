using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions on NULL and key columns.</summary>
internal static class SqlNullFunctions
{
    private const string Category = "Nulls and keys";

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("COALESCE", Category, "Returns the first argument that is not NULL.").Add("T? first, T?... others", "T", Coalesce);
        registry.Scalar("IFNULL", Category, "Returns the value, or the alternative if the value is NULL.")
            .Add("T? value", "T", Coalesce)
            .Add("T? value, T? alternative", "T", Coalesce);
        registry.Scalar("NULLIF", Category, "Returns NULL if the arguments are equal, and otherwise the first argument.")
            .Add("T value, T? other", "T", a => SqlValueComparer.Instance.Equals(a[0], a[1]) ? null : a[0]);
        registry.Scalar("AS_VALUE", Category, "Copies a key column into the record's value.").Add("T key", "T", a => a[0]);
    }

    private static object? Coalesce(ReadOnlySpan<object?> values)
    {
        foreach (var value in values)
        {
            if (value is not null)
            {
                return value;
            }
        }

        return null;
    }
}
