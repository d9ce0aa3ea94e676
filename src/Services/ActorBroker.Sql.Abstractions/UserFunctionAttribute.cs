namespace ActorBroker.Sql;

/// <summary>
/// Declares a SQL function that a node loads from <c>sql.plugin-path</c>. Declarations with the same name are overloads.
/// </summary>
/// <remarks>
/// Parameters and results can be bool, int, long, double, decimal, string, byte[], DateOnly, TimeOnly, DateTime (UTC), arrays, lists,
/// dictionaries and records of these types. Several threads can call a function concurrently.
/// </remarks>
public abstract class UserFunctionAttribute : Attribute
{
    private protected UserFunctionAttribute(string name) => Name = name;

    /// <summary>Gets the case-insensitive name in SQL, which must differ from the names of the built-in functions.</summary>
    public string Name { get; }

    /// <summary>Gets or sets the text that <c>DESCRIBE FUNCTION</c> shows. The default is empty.</summary>
    public string Description { get; set; } = "";

    /// <summary>Gets or sets the total number of digits of each decimal in the result. The default is 38.</summary>
    public int Precision { get; set; } = 38;

    /// <summary>Gets or sets the number of places to which each decimal in the result is rounded. The default is 10.</summary>
    public int Scale { get; set; } = 10;
}

/// <summary>
/// Declares a static method as a scalar function. If it throws, the call is NULL and the error goes to the processing log. If a
/// parameter that is not nullable gets NULL, the result is NULL and the method is not called.
/// </summary>
/// <param name="name">The function's name in SQL.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ScalarFunctionAttribute(string name) : UserFunctionAttribute(name);

/// <summary>
/// Declares a static method as a table function. It returns a sequence with one element for each output row. If it throws, the
/// call has no rows and the error goes to the processing log.
/// </summary>
/// <param name="name">The function's name in SQL.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class TableFunctionAttribute(string name) : UserFunctionAttribute(name);

/// <summary>
/// Declares a class as an aggregate function. It must implement <see cref="IAggregateFunction{TInput, TState, TResult}"/> and have
/// a parameterless constructor. All queries share one instance.
/// </summary>
/// <param name="name">The function's name in SQL.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class AggregateFunctionAttribute(string name) : UserFunctionAttribute(name);
