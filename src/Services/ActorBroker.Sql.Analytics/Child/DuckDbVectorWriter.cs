using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Sql.Analytics.Wire;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.LogicalType;
using static DuckDB.NET.Native.NativeMethods.Vectors;

namespace ActorBroker.Sql.Analytics.Child;

/// <summary>Copies the values of a <see cref="DuckDbRowBatch"/> into a vector of one type.</summary>
internal sealed unsafe class DuckDbVectorWriter
{
    private const int MaxInlineBytes = 12;

    private readonly DuckDBType kind;
    private readonly DuckDbVectorWriter[] children;
    private readonly int width;
    private nint vector;
    private byte* data;
    private ulong* validity;
    private int listSize;
    private int listCapacity;

    public DuckDbVectorWriter(DuckDBLogicalType type)
    {
        kind = DuckDBGetTypeId(type);
        width = (kind == DuckDBType.Decimal ? DuckDBDecimalInternalType(type) : kind) switch
        {
            DuckDBType.Boolean => 1,
            DuckDBType.SmallInt => 2,
            DuckDBType.Integer or DuckDBType.Date => 4,
            DuckDBType.BigInt or DuckDBType.Double or DuckDBType.Time or DuckDBType.Timestamp => 8,
            _ => 16,
        };
        children = kind switch
        {
            DuckDBType.List or DuckDBType.Map => [new(DuckDBListTypeChildType(type))],
            DuckDBType.Struct =>
            [
                .. Enumerable.Range(0, (int)DuckDBStructTypeChildCount(type))
                    .Select(i => new DuckDbVectorWriter(DuckDBStructTypeChildType(type, i))),
            ],
            _ => [],
        };
    }

    /// <summary>Fills empty vectors from a batch, and returns the number of rows.</summary>
    public static int Fill(ReadOnlySpan<byte> batch, DuckDbVectorWriter[] writers, Func<int, nint> vectorOf)
    {
        for (var i = 0; i < writers.Length; i++)
        {
            writers[i].Attach(vectorOf(i), isEmpty: true);
        }

        var rows = Take<int>(ref batch);
        for (var row = 0; row < rows; row++)
        {
            foreach (var writer in writers)
            {
                writer.Write(ref batch, row);
            }
        }

        return rows;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static T Take<T>(ref ReadOnlySpan<byte> batch)
        where T : unmanaged
    {
        var value = MemoryMarshal.Read<T>(batch);
        batch = batch[sizeof(T)..];
        return value;
    }

    /// <summary>Looks up the vector's buffers, which move whenever a list around it grows.</summary>
    private void Attach(nint target, bool isEmpty)
    {
        vector = target;
        data = kind == DuckDBType.Struct ? null : (byte*)DuckDBVectorGetData(vector);
        validity = null;
        (listSize, listCapacity) = isEmpty ? (0, 0) : (listSize, listCapacity);
        for (var i = 0; i < children.Length; i++)
        {
            var child = kind == DuckDBType.Struct ? DuckDBStructVectorGetChild(vector, i) : DuckDBListVectorGetChild(vector);
            children[i].Attach(child, isEmpty);
        }
    }

    private void Write(ref ReadOnlySpan<byte> batch, int row)
    {
        if (Take<byte>(ref batch) == 0)
        {
            WriteNull(row);
            return;
        }

        var slot = data + ((long)row * width);
        switch (kind)
        {
            case DuckDBType.Varchar or DuckDBType.Blob:
                var size = Take<int>(ref batch);
                WriteText(batch[..size], row, slot);
                batch = batch[size..];
                break;
            case DuckDBType.List or DuckDBType.Map:
                WriteList(ref batch, slot);
                break;
            case DuckDBType.Struct:
                foreach (var child in children)
                {
                    child.Write(ref batch, row);
                }

                break;
            default:
                // The low bytes of a DECIMAL come first, on every platform that DuckDB supports.
                batch[..width].CopyTo(new(slot, width));
                batch = batch[(kind == DuckDBType.Decimal ? sizeof(Int128) : width)..];
                break;
        }
    }

    private void WriteNull(int row)
    {
        if (validity is null)
        {
            DuckDBVectorEnsureValidityWritable(vector);
            validity = DuckDBVectorGetValidity(vector);
        }

        validity[row >> 6] &= ~(1UL << row);
        foreach (var child in kind == DuckDBType.Struct ? children : [])
        {
            child.WriteNull(row);
        }
    }

    private void WriteText(ReadOnlySpan<byte> text, int row, byte* slot)
    {
        if (text.Length <= MaxInlineBytes)
        {
            new Span<byte>(slot, width).Clear();
            *(int*)slot = text.Length;
            text.CopyTo(new(slot + sizeof(int), MaxInlineBytes));
            return;
        }

        fixed (byte* start = text)
        {
            DuckDBVectorAssignStringElementLength(vector, (ulong)row, start, text.Length);
        }
    }

    private void WriteList(ref ReadOnlySpan<byte> batch, byte* slot)
    {
        var count = Take<int>(ref batch);
        if (listSize + count > listCapacity)
        {
            listCapacity = 2 * (listSize + count);
            if (DuckDBListVectorReserve(vector, (ulong)listCapacity) != DuckDBState.Success)
            {
                throw new InsufficientMemoryException();
            }

            children[0].Attach(DuckDBListVectorGetChild(vector), isEmpty: false);
        }

        *(DuckDBListEntry*)slot = new((ulong)listSize, (ulong)count);
        for (var i = 0; i < count; i++)
        {
            children[0].Write(ref batch, listSize++);
        }

        DuckDBListVectorSetSize(vector, (ulong)listSize);
    }
}
