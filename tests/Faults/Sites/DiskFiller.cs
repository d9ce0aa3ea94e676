namespace ActorBroker.FaultHarness;

/// <summary>Takes every free byte of a small test file system, including those that are freed later, until it is disposed.</summary>
internal sealed class DiskFiller(string directory) : IDisposable
{
    private readonly FileStream file =
        new(Path.Combine(directory, "filler"), FileMode.Create, FileAccess.Write, FileShare.Read, 0, FileOptions.DeleteOnClose);

    private readonly PeriodicTimer timer = new(TimeSpan.FromMilliseconds(10));
    private readonly byte[] block = new byte[1 << 20];
    private Task refilling = Task.CompletedTask;

    public void Start()
    {
        Fill();
        refilling = RefillAsync();
    }

    public void Dispose()
    {
        timer.Dispose();
        refilling.Wait();
        file.Dispose();
    }

    private async Task RefillAsync()
    {
        while (await timer.WaitForNextTickAsync())
        {
            Fill();
        }
    }

    private void Fill()
    {
        try
        {
            while (true)
            {
                file.Write(block);
            }
        }
        catch (IOException)
        {
            // The last write has taken what was left.
        }
    }
}
