using System.Text;

namespace ActorBroker.Connectors.MySql.Wire;

/// <summary>The server's error numbers that the connector acts on.</summary>
internal enum MySqlErrorNumber
{
    TooManyConnections = 1040,
    DatabaseAccessDenied = 1044,
    AccessDenied = 1045,
    UnknownDatabase = 1049,
    ShuttingDown = 1053,
    UnknownColumn = 1054,
    SyntaxError = 1064,
    TableAccessDenied = 1142,
    UnknownTable = 1146,
    LockTimeout = 1205,
    Deadlock = 1213,
    PrivilegeMissing = 1227,
    BinlogUnreadable = 1236,
    Interrupted = 1317,
    TableChanged = 1412,
    ConnectionKilled = 1927,
    Offline = 3032,
    SessionKilled = 3169,
    IdleTimeout = 4031,
    DuplicateServerId = 4052,
}

/// <summary>An error packet.</summary>
internal sealed class MySqlServerException(MySqlErrorNumber number, string message) : Exception($"{message} (error {(int)number})")
{
    public MySqlErrorNumber Number { get; } = number;

    public bool IsTransient => Number is MySqlErrorNumber.TooManyConnections or MySqlErrorNumber.ShuttingDown
        or MySqlErrorNumber.LockTimeout or MySqlErrorNumber.Deadlock or MySqlErrorNumber.Interrupted or MySqlErrorNumber.TableChanged
        or MySqlErrorNumber.ConnectionKilled or MySqlErrorNumber.Offline or MySqlErrorNumber.SessionKilled or MySqlErrorNumber.IdleTimeout;

    public bool IsDenied => Number is MySqlErrorNumber.AccessDenied or MySqlErrorNumber.DatabaseAccessDenied
        or MySqlErrorNumber.TableAccessDenied or MySqlErrorNumber.PrivilegeMissing;

    public static void ThrowIfError(ReadOnlySpan<byte> packet, string? table = null)
    {
        if (packet is [0xFF, var low, var high, .. var text])
        {
            var message = Encoding.UTF8.GetString(text is [(byte)'#', _, _, _, _, _, .. var afterState] ? afterState : text);
            message = table is null ? message : $"Failed to read {table}: {message}";
            throw new MySqlServerException((MySqlErrorNumber)(low | (high << 8)), message);
        }
    }
}
