namespace ActorBroker.Records;

/// <summary>Zstandard by the system's libzstd.</summary>
internal sealed unsafe class ZstdNative : ZstdEngine
{
    private readonly delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, int, nuint> compress;
    private readonly delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, nuint> decompress;
    private readonly delegate* unmanaged[Cdecl]<nuint, uint> isError;
    private readonly delegate* unmanaged[Cdecl]<nuint, int> errorCode;
    private readonly ContextPool compressors;
    private readonly ContextPool decompressors;

    private ZstdNative(NativeLibraryFunctions library)
    {
        compress = (delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, int, nuint>)library["ZSTD_compressCCtx"];
        decompress = (delegate* unmanaged[Cdecl]<nint, byte*, nuint, byte*, nuint, nuint>)library["ZSTD_decompressDCtx"];
        isError = (delegate* unmanaged[Cdecl]<nuint, uint>)library["ZSTD_isError"];
        errorCode = (delegate* unmanaged[Cdecl]<nuint, int>)library["ZSTD_getErrorCode"];
        compressors = Contexts(library["ZSTD_createCCtx"], library["ZSTD_freeCCtx"]);
        decompressors = Contexts(library["ZSTD_createDCtx"], library["ZSTD_freeDCtx"]);
    }

    internal override string Name => "libzstd";

    /// <summary>The library of this system; null where it is missing or lacks a function.</summary>
    internal static ZstdNative? TryLoad()
    {
        var library = new NativeLibraryFunctions("libzstd.so.1", "libzstd.1.dylib", "libzstd.dll", "zstd.dll");
        var loaded = library.IsLoaded ? new ZstdNative(library) : null;
        return library.IsComplete ? loaded : null;
    }

    internal override int Decompress(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        var context = decompressors.Take();
        nuint result;
        fixed (byte* from = source, to = destination)
        {
            result = decompress(context, to, (nuint)destination.Length, from, (nuint)source.Length);
        }

        decompressors.GiveBack(context);
        if (isError(result) == 0)
        {
            return (int)result;
        }

        return errorCode(result) == DestinationTooSmall ? TooSmall : Corrupt;
    }

    internal override int Compress(ReadOnlySpan<byte> source, Span<byte> destination, int level)
    {
        var context = compressors.Take();
        nuint result;
        fixed (byte* from = source, to = destination)
        {
            result = compress(context, to, (nuint)destination.Length, from, (nuint)source.Length, level);
        }

        compressors.GiveBack(context);
        return isError(result) == 0 ? (int)result : -1;
    }

    private static ContextPool Contexts(nint create, nint free) => new(
        () => ((delegate* unmanaged[Cdecl]<nint>)create)(), context => ((delegate* unmanaged[Cdecl]<nint, nuint>)free)(context));
}
