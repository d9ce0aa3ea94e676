namespace ActorBroker.Sql.Language.Types;

/// <summary>The value of a STRUCT: one value for each field of <paramref name="type"/>, in order.</summary>
internal sealed class SqlStruct(SqlType type, object?[] values)
{
    public SqlType Type { get; } = type;

    public object?[] Values { get; } = values;
}
