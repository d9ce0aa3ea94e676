using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Adds GTIDs to an offset that has none, once the server has them and no anonymous transaction can follow.</summary>
internal sealed class GtidAdoption(CaptureScope scope, CaptureIo io)
{
    private string checkedFile = "";
    private BinlogPosition? target;
    private GtidSet executed = new();

    /// <summary>Returns whether the mode may have changed. Each change of <c>gtid_mode</c> starts a new file.</summary>
    public bool NeedsCheck(string file) => scope.Offset.Gtids is null && file != checkedFile;

    public async Task CheckAsync(string file)
    {
        var session = await io.SharedAsync();
        var server = await MySqlServerInfo.ReadAsync(session);
        checkedFile = file;
        target = server.HasGtids ? await server.ReadPositionAsync(session) : null;
        if (target is not null && server.IsMariaDb)
        {
            // MariaDB's current GTIDs are read after its position, so they can be newer.
            var sql = $"SELECT BINLOG_GTID_POS({MySqlSession.Literal(target.File)}, {target.Offset})";
            target = await session.ScalarAsync(sql) is { } gtids ? target with { Gtids = gtids } : null;
        }

        executed = target?.Set ?? new();
    }

    public void Observe(BinlogTransaction transaction)
    {
        if (target is not null && transaction.Header.Id is { } id)
        {
            executed.Add(id);
        }
    }

    /// <summary>Returns whether the offset has changed. Call it between transactions.</summary>
    public bool TryAdopt(BinlogFramer stream)
    {
        if (target is null || new BinlogPosition(stream.File, stream.Position).CompareByFile(target) < 0)
        {
            return false;
        }

        scope.Offset.Gtids = executed;
        target = null;
        return true;
    }
}
