namespace ActorBroker.Sql.Language.Types;

/// <summary>The value of a MAP, in insertion order. Keys are never NULL.</summary>
internal sealed class SqlMap(int capacity = 0) : OrderedDictionary<object, object?>(capacity, SqlValueComparer.Instance);
