using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class KnownDamageTests
{
    private static readonly FileHandleCache Handles = new(new MemoryFileSystem(0), 1);
    private static readonly LogFile File = new(Handles, new PartitionDirectory("/data"), "0.log");
    private readonly KnownDamage damage = new();

    [Theory]
    [InlineData(0, 100, 100)]
    [InlineData(0, 101, 100)]
    [InlineData(120, 500, 120)]
    [InlineData(150, 500, 300)]
    [InlineData(350, 500, 500)]
    public void The_first_damage_of_a_range_is_found_also_when_it_begins_in_front_of_it(long start, long end, long expected)
    {
        Add(300, 50);
        Add(100, 50);

        Assert.Equal(expected, damage.FirstPosition(File, start, end));
    }

    [Fact]
    public void Damage_of_another_file_does_not_count()
    {
        Add(100, 50);
        var other = new LogFile(Handles, new PartitionDirectory("/data"), "1.log");

        Assert.Equal(500, damage.FirstPosition(other, 0, 500));
        Assert.Empty(damage.RangesOf(other));
    }

    [Fact]
    public void Damage_is_known_once_and_forgotten_with_its_bytes()
    {
        Add(300, 50);
        Add(100, 50);
        Add(100, 50);
        Assert.Equal([100, 300], damage.RangesOf(File).Select(range => range.Position));

        damage.Forget(File, 100, 300);
        Assert.Equal([300], damage.RangesOf(File).Select(range => range.Position));

        damage.Forget(File, 0, long.MaxValue);
        Assert.True(damage.IsEmpty);
    }

    private void Add(long position, long length) =>
        damage.Add(File, new CorruptRange(LogFixture.Partition, File.Path, position, length, new Offset(position), "the checksum does not match"));
}
