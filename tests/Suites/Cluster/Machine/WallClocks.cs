using System.Buffers.Binary;

namespace ActorBroker.Faults.Machine;

/// <summary>
/// The wall clocks of nodes, which can be set one by one. A small library (tests/Harness/faults.c, built with the machine's C compiler) is loaded into each node and adds
/// the offset that stands in the node's file; clocks that measure how long something takes stay as they are.
/// </summary>
internal sealed class WallClocks
{
    private static readonly Lazy<string?> Compiler = new(static () => Array.Find(["gcc", "cc", "clang"], static name => Command.Try(name, "--version")));
    private readonly string folder;
    private readonly string library;

    /// <param name="folder">Where the library and the offsets are kept.</param>
    public WallClocks(string folder)
    {
        this.folder = folder;
        library = Path.Combine(folder, "faults.so");
        Command.Run(Compiler.Value!, "-shared", "-fPIC", "-O1", "-o", library, Path.GetFullPath("tests/Harness/faults.c"), "-ldl");
    }

    /// <summary>Why clocks cannot be set here, or null if they can.</summary>
    public static string? WhyNot() => Compiler.Value is null ? "no C compiler" : null;

    /// <summary>What a node's command line is put behind.</summary>
    public IReadOnlyList<string> CommandPrefix(int node)
    {
        Set(node, TimeSpan.Zero);
        return ["env", $"LD_PRELOAD={library}", $"FAULTS_FILE={FileOf(node)}"];
    }

    /// <summary>Sets a node's clock to the machine's plus an offset.</summary>
    public void Set(int node, TimeSpan offset)
    {
        var bytes = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), (long)offset.TotalMilliseconds);
        using var file = new FileStream(FileOf(node), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        file.Write(bytes);
    }

    private string FileOf(int node) => Path.Combine(folder, $"clock-{node}");
}
