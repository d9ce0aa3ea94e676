using System.IO.Compression;
using System.Security.Cryptography;
using ActorBroker.Migration;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration.Tests;

/// <summary>A log directory that Apache Kafka wrote, and places to move it to. What it holds: KafkaDirectories/README.md.</summary>
internal sealed class KafkaDirectory : IDisposable
{
    private readonly DirectoryInfo root = Scratch.Create("migration");

    public KafkaDirectory(string archive = "kraft.zip")
    {
        using var zip = new ZipArchive(typeof(KafkaDirectory).Assembly.GetManifestResourceStream(archive)!);
        zip.ExtractToDirectory(Source);
    }

    public string Source => Path.Combine(root.FullName, "kafka");

    public string Target => Path.Combine(root.FullName, "new");

    /// <summary>A third place.</summary>
    public string Back => Path.Combine(root.FullName, "back");

    public TransferRequest Request => new([Source], [Target]);

    public void Dispose() => root.Delete(recursive: true);

    public string Of(string name) => Path.Combine(Source, name);

    public TransferReport Import(TransferRequest? request = null, IFileSystem? files = null) => Transfer(files).Import(request ?? Request, default);

    public TransferReport Export(string from, string to, ExportTarget? target = null) =>
        Transfer(null).Export(new TransferRequest([from], [to]) { Target = target ?? ExportTarget.Default }, default);

    /// <summary>Why an import was refused, after a look that it changed nothing.</summary>
    public string Refusal(TransferRequest? request = null, IFileSystem? files = null)
    {
        var before = (Content(Source), Directory.Exists(Target) ? Content(Target) : null);
        var message = Assert.Throws<MigrationException>(() => Import(request, files)).Message;
        Assert.Equal(before, (Content(Source), Directory.Exists(Target) ? Content(Target) : null));
        return message;
    }

    /// <summary>All names in a directory, with what is in the files.</summary>
    public static string Content(string directory) => string.Join('\n', Directory.EnumerateFileSystemEntries(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        .Select(path => $"{Path.GetRelativePath(directory, path)} {(File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "")}"));

    private static StorageTransfer Transfer(IFileSystem? files) => new(files ?? RealFileSystem.Instance, TimeProvider.System);
}
