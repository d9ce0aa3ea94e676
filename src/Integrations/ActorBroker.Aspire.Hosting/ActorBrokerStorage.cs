using System.Diagnostics;
using ActorBroker.Model;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>The data directory of a cluster of processes, for one run of its application host. This class is thread-safe.</summary>
internal sealed class ActorBrokerStorage : IDisposable
{
    private const int MaxHosts = 100;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Lazy<TemporaryDirectory> temporary = new(static () => new("aspire"));
    private string? persistent;
    private bool isDefaultVolume;
    private FileStream? claim;

    public string FullName => persistent ?? temporary.Value.FullName;

    public void Persist(string directory, bool isDefault)
    {
        persistent = directory;
        isDefaultVolume = isDefault;
    }

    /// <summary>Locks a persistent directory. If another host has the default volume, it takes the first free numbered one.</summary>
    /// <returns>False if it had to take another volume.</returns>
    /// <exception cref="DistributedApplicationException">Another host has the directory that the application chose.</exception>
    public bool Claim(string resource)
    {
        var wanted = persistent;
        for (var number = 2; persistent is not null && claim is null; number++)
        {
            var path = Path.Combine(Directory.CreateDirectory(persistent).FullName, "aspire.lock");
            try
            {
                claim = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException error) when (File.Exists(path))
            {
                persistent = isDefaultVolume && number <= MaxHosts ? $"{wanted}-{number}" : throw new DistributedApplicationException(
                    $"'{resource}' cannot use {wanted}, because another cluster is running there. Stop it, or use another volume.", error);
            }
        }

        return persistent == wanted;
    }

    /// <summary>Waits for the nodes of the previous run, which outlive their host. After a timeout, a node reports the lock.</summary>
    public Task WaitUntilFreeAsync(CancellationToken cancellation) =>
        claim is null ? Task.CompletedTask : WaitForNodesAsync(StopTimeout, cancellation);

    public void Dispose()
    {
        claim?.Dispose();
        if (!temporary.IsValueCreated)
        {
            return;
        }

        // Aspire does not wait for its processes to exit, and a node writes files until it does.
        WaitForNodesAsync(RemovalTimeout, CancellationToken.None).GetAwaiter().GetResult();
        try
        {
            temporary.Value.Dispose();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // That must not fail the host's shutdown. The next host removes the directory.
        }
    }

    private static bool IsLocked(string node)
    {
        try
        {
            File.OpenHandle(Path.Combine(node, ".lock"), share: FileShare.None).Dispose();
            return false;
        }
        catch (IOException error)
        {
            return error is not (FileNotFoundException or DirectoryNotFoundException);
        }
    }

    private async Task WaitForNodesAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var nodes = Directory.Exists(FullName) ? Directory.GetDirectories(FullName, "node-*") : [];
        var start = Stopwatch.GetTimestamp();
        while (Array.Exists(nodes, IsLocked) && Stopwatch.GetElapsedTime(start) < timeout)
        {
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }
}
