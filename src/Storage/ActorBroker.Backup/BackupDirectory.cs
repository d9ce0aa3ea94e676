using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Storage.Files;

namespace ActorBroker.Backup;

/// <summary>A locked backup directory. Replacing the manifest is the only step that changes what a restore reads.</summary>
internal sealed class BackupDirectory : IDisposable
{
    private const int Format = 1;
    private const string ManifestName = "backup.json";
    private const string CheckpointName = "checkpoint.json";
    private const string LockName = "backup.lock";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FileStream? lockFile;

    private BackupDirectory(string root, Func<string, FileStream?> openLock)
    {
        Root = root;
        try
        {
            lockFile = openLock(Path.Combine(root, LockName));
        }
        catch (IOException error) when (File.Exists(Path.Combine(root, LockName)))
        {
            throw new BackupException($"Failed to lock {root}. If another backup or restore is using it, retry later. {error.Message}");
        }
    }

    public string Root { get; }

    private string Data => Path.Combine(Root, "data");

    public static BackupDirectory OpenForWriting(string root)
    {
        if (File.Exists(root))
        {
            throw new BackupException($"{root} is a file. Set --dir to a directory.");
        }

        CreatePrivateDirectory(root);
        var names = Directory.GetFileSystemEntries(root).Select(Path.GetFileName).ToList();
        if (!names.Contains(ManifestName) && !names.Contains(LockName)
            && names.Exists(static name => name is not ("lost+found" or ['.', ..])))
        {
            throw new BackupException($"{root} is not empty and does not contain a backup. Choose a new or empty directory.");
        }

        return new BackupDirectory(root, static path => OpenPrivate(path, FileMode.OpenOrCreate));
    }

    /// <summary>Opens a backup without writing to it, so that it can be on read-only storage.</summary>
    public static BackupDirectory OpenForReading(string root) => new(root, static path => File.Exists(path) ? File.OpenRead(path) : null);

    public static BackupException Damaged(string path, string reason) =>
        new($"The backup is damaged: {path} {reason}. Replace the file from another copy, or back up to a new directory.");

    public BackupManifest RequireManifest() => Read(ManifestName) ?? throw new BackupException(
        $"{Root} has no readable {ManifestName}. Check --dir and its permissions. If the first backup was interrupted, run it again.");

    /// <summary>Reads the last completed run and the run that was interrupted after it. Either can be null.</summary>
    public (BackupManifest? Completed, BackupManifest? Interrupted) ReadRuns()
    {
        var (completed, checkpoint) = (Read(ManifestName), Read(CheckpointName));
        if (completed is null && checkpoint?.Run != 1 && Directory.Exists(Data) && Directory.EnumerateFiles(Data).Any())
        {
            throw Damaged(Path.Combine(Root, ManifestName), "is missing");
        }

        return (completed, checkpoint?.Run == (completed?.Run ?? 0) + 1 ? checkpoint : null);
    }

    public void Checkpoint(BackupManifest manifest) => Write(CheckpointName, manifest);

    public void Commit(BackupManifest manifest)
    {
        Write(ManifestName, manifest);
        File.Delete(Path.Combine(Root, CheckpointName));
        DeleteAllExcept(manifest.AllFiles());
    }

    public void DeleteAllExcept(IEnumerable<SavedFile> files)
    {
        var referenced = files.Select(static file => file.Id).ToHashSet();
        foreach (var path in Directory.Exists(Data) ? Directory.GetFiles(Data, "*.batches") : [])
        {
            if (Guid.TryParse(Path.GetFileNameWithoutExtension(path), out var id) && !referenced.Contains(id))
            {
                File.Delete(path);
            }
        }
    }

    public string PathOf(Guid id) => Path.Combine(Data, $"{id}.batches");

    public FileStream CreateFile(Guid id) => OpenPrivate(PathOf(id), FileMode.CreateNew);

    public void CheckSize(SavedFile file)
    {
        var found = new FileInfo(PathOf(file.Id));
        if (!found.Exists || found.Length != file.Bytes)
        {
            throw Damaged(PathOf(file.Id), found.Exists ? $"has {found.Length} bytes instead of {file.Bytes}" : "is missing");
        }
    }

    public void Dispose() => lockFile?.Dispose();

    private static void CreatePrivateDirectory(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);

    private static FileStream OpenPrivate(string path, FileMode mode)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.None, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        return new FileStream(path, options);
    }

    private static string Checksum(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private BackupManifest? Read(string name)
    {
        var path = Path.Combine(Root, name);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            // An editor or a file transfer may have changed the encoding or the line endings.
            using var document = JsonDocument.Parse(File.ReadAllText(path).Replace("\r\n", "\n", StringComparison.Ordinal));
            if (document.RootElement.GetProperty("format").GetInt32() is not Format and var format)
            {
                throw new BackupException($"{path} has format {format}, but this release reads format {Format}. Use a newer release.");
            }

            var body = document.RootElement.GetProperty("backup");
            return Checksum(JsonMarshal.GetRawUtf8Value(body)) == document.RootElement.GetProperty("sha256").GetString()
                ? body.Deserialize(BackupJson.Default.BackupManifest)
                : throw Damaged(path, "does not match its checksum");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Damaged(path, $"is not a valid manifest ({error.Message})");
        }
    }

    private void Write(string name, BackupManifest manifest)
    {
        CreatePrivateDirectory(Data);
        RealFileSystem.Instance.SyncDirectory(Data);
        var body = JsonSerializer.SerializeToUtf8Bytes(manifest, BackupJson.Default.BackupManifest);
        var temporary = Path.Combine(Root, "manifest.tmp");
        File.Delete(temporary);
        using (var file = OpenPrivate(temporary, FileMode.CreateNew))
        {
            file.Write(Encoding.UTF8.GetBytes($"{{\"format\": {Format}, \"sha256\": \"{Checksum(body)}\", \"backup\": "));
            file.Write(body);
            file.Write("}\n"u8);
            file.Flush(flushToDisk: true);
        }

        File.Move(temporary, Path.Combine(Root, name), overwrite: true);
        RealFileSystem.Instance.SyncDirectory(Root);
    }
}
