using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace ActorBroker.History;

/// <summary>
/// A file of fixed size with one row for each step of time, over which the next round writes. A row is the time at which its step begins, and then one number for each column, not a number where nothing was
/// measured. Rows are written some at a time, so that an idle machine is left in peace: a crash loses the last of them.
/// </summary>
/// <param name="path">Made when the first rows are written; a file of another form is replaced.</param>
/// <param name="rows">Steps that it remembers.</param>
/// <param name="pendingRows">Rows that are kept in memory until they are written together.</param>
internal sealed class SeriesRing(string path, int rows, long stepMs, int pendingRows) : IDisposable
{
    private const int HeaderBytes = 32;
    private const long Mark = 0x3130_5453_4948_4241; // "ABHIST01"

    private readonly List<Row> pending = [];
    private FileStream? file;
    private int columns;

    public long StepMs => stepMs;

    /// <summary>How far it looks back.</summary>
    public long SpanMs => rows * stepMs;

    private int RowBytes => sizeof(long) + (columns * sizeof(float));

    /// <summary>A row in which nothing was measured.</summary>
    public static float[] NewRow(int columns)
    {
        var row = new float[columns];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = float.NaN;
        }

        return row;
    }

    /// <summary>Opens the file for so many columns, and keeps what it has where it has fewer.</summary>
    public void Open(int wanted)
    {
        file ??= new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete, bufferSize: 0);
        columns = columns == 0 ? ReadHeader() : columns;
        if (columns < wanted)
        {
            Widen(wanted);
        }
    }

    /// <summary>Remembers what was measured in a step.</summary>
    /// <param name="atMs">Where the step begins.</param>
    /// <param name="values">One for each column.</param>
    public void Add(long atMs, float[] values)
    {
        pending.Add(new Row(atMs, values));
        if (pending.Count >= pendingRows)
        {
            Flush();
        }
    }

    public void Flush()
    {
        var row = new byte[RowBytes];
        foreach (var (atMs, values) in pending)
        {
            BinaryPrimitives.WriteInt64LittleEndian(row, atMs);
            for (var i = 0; i < columns; i++)
            {
                BinaryPrimitives.WriteSingleLittleEndian(row.AsSpan(sizeof(long) + (i * sizeof(float))), i < values.Length ? values[i] : float.NaN);
            }

            RandomAccess.Write(file!.SafeFileHandle, row, PositionOf(atMs));
        }

        pending.Clear();
    }

    /// <summary>Shows the rows from one time up to another, in order.</summary>
    public void Read(long fromMs, long toMs, Action<long, ReadOnlySpan<float>> show)
    {
        var row = new byte[RowBytes];
        var now = pending.Count > 0 ? pending[0].AtMs : long.MaxValue;
        for (var atMs = fromMs / stepMs * stepMs; atMs < Math.Min(toMs, now); atMs += stepMs)
        {
            if (RandomAccess.Read(file!.SafeFileHandle, row, PositionOf(atMs)) == row.Length && BinaryPrimitives.ReadInt64LittleEndian(row) == atMs)
            {
                show(atMs, MemoryMarshal.Cast<byte, float>(row.AsSpan(sizeof(long))));
            }
        }

        foreach (var (atMs, values) in pending.Where(one => one.AtMs >= fromMs && one.AtMs < toMs))
        {
            show(atMs, values);
        }
    }

    public void Dispose()
    {
        file?.Dispose();
        file = null;
    }

    private long PositionOf(long atMs) => HeaderBytes + (atMs / stepMs % rows * RowBytes);

    /// <returns>The columns of the file; 0 when it is none of ours, and has to begin anew.</returns>
    private int ReadHeader()
    {
        var header = new byte[HeaderBytes];
        return RandomAccess.Read(file!.SafeFileHandle, header, 0) == header.Length && BinaryPrimitives.ReadInt64LittleEndian(header) == Mark
            && BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(8)) == stepMs && BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(16)) == rows
            && BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(20)) is > 0 and var known && file.Length <= HeaderBytes + ((long)rows * (sizeof(long) + (known * sizeof(float))))
            ? known : 0;
    }

    /// <summary>Gives the rows more columns: they move, so a new file takes the place of the old one.</summary>
    private void Widen(int wanted)
    {
        var wider = new SeriesRing(path + ".new", rows, stepMs, int.MaxValue) { columns = wanted };
        File.Delete(wider.Path);
        wider.file = new FileStream(wider.Path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete, bufferSize: 0);
        try
        {
            wider.WriteHeader();
            if (columns > 0)
            {
                Flush();
                CopyTo(wider);
            }
        }
        catch (IOException)
        {
            wider.Dispose();
            File.Delete(wider.Path);
            throw;
        }

        file!.Dispose();
        File.Move(wider.Path, path, overwrite: true);
        (file, columns) = (wider.file, wanted);
    }

    private string Path => path;

    private void CopyTo(SeriesRing wider)
    {
        var row = new byte[RowBytes];
        for (var i = 0; i < rows; i++)
        {
            if (RandomAccess.Read(file!.SafeFileHandle, row, HeaderBytes + ((long)i * RowBytes)) == row.Length && BinaryPrimitives.ReadInt64LittleEndian(row) is > 0 and var atMs)
            {
                wider.pending.Add(new Row(atMs, MemoryMarshal.Cast<byte, float>(row.AsSpan(sizeof(long))).ToArray()));
                wider.Flush();
            }
        }
    }

    private void WriteHeader()
    {
        var header = new byte[HeaderBytes];
        BinaryPrimitives.WriteInt64LittleEndian(header, Mark);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), stepMs);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(16), rows);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(20), columns);
        RandomAccess.Write(file!.SafeFileHandle, header, 0);
    }
    private sealed record Row(long AtMs, float[] Values);
}
