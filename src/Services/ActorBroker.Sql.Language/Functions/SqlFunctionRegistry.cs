namespace ActorBroker.Sql.Language.Functions;

/// <summary>Functions by case-insensitive name. A registry is read-only once it is in use.</summary>
internal sealed class SqlFunctionRegistry
{
    private readonly Dictionary<string, SqlFunction> functions = new(StringComparer.OrdinalIgnoreCase);

    public static SqlFunctionRegistry Default { get; } = CreateDefault();

    public IReadOnlyList<SqlFunction> All => [.. functions.Values.OrderBy(function => function.Name, StringComparer.Ordinal)];

    /// <summary>Returns a registry that also has user-defined functions.</summary>
    public SqlFunctionRegistry With(IEnumerable<SqlFunction> added)
    {
        var registry = new SqlFunctionRegistry();
        foreach (var function in functions.Values.Concat(added))
        {
            registry.Register(function);
        }

        return registry;
    }

    public SqlFunction? Find(string name) => functions.GetValueOrDefault(name);

    public bool IsAggregate(string name) => Find(name)?.Kind == SqlFunctionKind.Aggregate;

    public bool IsTableFunction(string name) => Find(name)?.Kind == SqlFunctionKind.Table;

    public SqlFunction Scalar(string name, string category, string description) =>
        Register(new(name, SqlFunctionKind.Scalar, category, description));

    public SqlFunction Aggregate(string name, string description) =>
        Register(new(name, SqlFunctionKind.Aggregate, "Aggregates", description));

    /// <summary>Registers a table function. Its body returns an array with one value of the return type for each row.</summary>
    public SqlFunction Table(string name, string description) => Register(new(name, SqlFunctionKind.Table, "Table functions", description));

    private static SqlFunctionRegistry CreateDefault()
    {
        var registry = new SqlFunctionRegistry();
        SqlNumberFunctions.Register(registry);
        SqlCollectionFunctions.Register(registry);
        SqlLambdaFunctions.Register(registry);
        SqlNullFunctions.Register(registry);
        SqlTableFunctions.Register(registry);
        SqlNumberAggregates.Register(registry);
        SqlCollectionAggregates.Register(registry);
        SqlListAggregates.Register(registry);
        SqlSequenceFunctions.Register(registry);
        SqlStringFunctions.Register(registry);
        SqlRegexFunctions.Register(registry);
        SqlJsonFunctions.Register(registry);
        SqlBytesFunctions.Register(registry);
        SqlTimeFunctions.Register(registry);
        SqlUrlFunctions.Register(registry);
        return registry;
    }

    private SqlFunction Register(SqlFunction function)
    {
        functions.Add(function.Name, function);
        return function;
    }
}
