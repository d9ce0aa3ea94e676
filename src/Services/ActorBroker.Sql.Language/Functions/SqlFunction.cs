namespace ActorBroker.Sql.Language.Functions;

internal enum SqlFunctionKind { Scalar, Aggregate, Table }

/// <summary>The assembly that declares a user-defined function.</summary>
internal sealed record SqlFunctionOrigin(string File, string Version, string Author);

/// <summary>A function. <see cref="SqlFunctionParameter"/> describes how signatures are written.</summary>
internal sealed class SqlFunction(string name, SqlFunctionKind kind, string category, string description)
{
    private readonly List<SqlOverload> overloads = [];

    public string Name => name;

    public SqlFunctionKind Kind => kind;

    public string Category => category;

    public string Description => description;

    public IReadOnlyList<SqlOverload> Overloads => overloads;

    public bool IsVolatile { get; private set; }

    /// <summary>Gets where a user-defined function comes from; null for a built-in function.</summary>
    public SqlFunctionOrigin? Origin { get; init; }

    public void Add(SqlOverload overload) => overloads.Add(overload);

    /// <summary>Adds an overload. The result is NULL, without a call, if a parameter that does not accept NULL gets NULL.</summary>
    public SqlFunction Add(string parameters, string returnType, SqlFunctionBody body) => Bind(parameters, returnType, _ => body);

    /// <summary>Adds an overload whose body is created once for each call site. The body must be thread-safe.</summary>
    public SqlFunction Bind(string parameters, string returnType, Func<SqlCallSite, SqlFunctionBody> create)
    {
        overloads.Add(new(parameters, returnType) { CreateBody = create });
        return this;
    }

    /// <summary>Adds an overload of an aggregate function.</summary>
    public SqlFunction Fold(string parameters, string returnType, Func<SqlCallSite, SqlAggregation> create)
    {
        overloads.Add(new(parameters, returnType) { CreateAggregation = create });
        return this;
    }

    /// <summary>Marks the function as one whose result can differ between calls without arguments.</summary>
    public SqlFunction Volatile()
    {
        IsVolatile = true;
        return this;
    }
}
