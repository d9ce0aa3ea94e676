using System.Globalization;
using ActorBroker.Connectors.MySql.Binlog;

namespace ActorBroker.Connectors.MySql.History;

/// <summary>A place between two transactions.</summary>
/// <param name="Gtids">The transactions before it; null if the server has no GTIDs.</param>
internal sealed record BinlogPosition(string File, long Offset, string? Gtids = null)
{
    public GtidSet? Set => Gtids is null ? null : GtidSet.Parse(Gtids);

    public string BaseName => Path.GetFileNameWithoutExtension(File);

    /// <summary>Compares the files' numbers and the offsets, which is meaningful only with the same base name on one server.</summary>
    public int CompareByFile(BinlogPosition other) => (NumberOf(File), Offset).CompareTo((NumberOf(other.File), other.Offset));

    public override string ToString() => $"{File}:{Offset}" + (Gtids is null or "" ? "" : $" (GTIDs {Gtids})");

    private static long NumberOf(string file) =>
        long.TryParse(file.AsSpan(file.LastIndexOf('.') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
