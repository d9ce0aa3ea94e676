namespace ActorBroker.Sql.Language.Types;

/// <summary>An operation failed on the values of one row. The query continues with the next row.</summary>
internal sealed class SqlValueException(string message, Exception? cause = null) : Exception(message, cause);
