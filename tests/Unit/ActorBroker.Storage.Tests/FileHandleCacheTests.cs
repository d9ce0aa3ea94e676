using ActorBroker.Harness;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Tests;

public sealed class FileHandleCacheTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("file-handles-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void Deleted_files_do_not_accumulate_in_a_large_cache()
    {
        var cache = new FileHandleCache(RealFileSystem.Instance, capacity: 100_000);
        for (var i = 0; i < 1000; i++)
        {
            var file = new LogFile(cache, new PartitionDirectory(directory.FullName), $"{i}.log");
            file.Write("x"u8, 0);
            file.Delete();
        }

        Assert.InRange(cache.OpenCount, 0, 256);
    }
}
