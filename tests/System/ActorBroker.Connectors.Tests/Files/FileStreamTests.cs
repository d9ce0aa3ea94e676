using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Tests.Files;

public sealed class FileStreamTests : IAsyncLifetime
{
    private readonly string path = Path.Combine(Scratch.Create("files").FullName, "a file.txt");
    private readonly Dictionary<string, string?> settings;
    private readonly SourceHarness source;
    private PluginContext context = new();

    public FileStreamTests()
    {
        settings = new() { ["file"] = path, ["topic"] = "lines" };
        source = new(CreateSource);
    }

    private Dictionary<string, object?> Partition => new() { ["filename"] = path };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await source.DisposeAsync();
        Directory.Delete(Path.GetDirectoryName(path)!, recursive: true);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public async Task Follows_the_byte_order_mark_and_resumes_at_a_byte_position(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        File.WriteAllText(path, "é😀\r\n\n\u0A0D\rlast\n", encoding);
        await ExpectAsync("é😀", "", "\u0A0D", "last");
        await source.CommitAsync();
        await source.StopAsync();
        var visible = Assert.Single(source.GetOffset(Partition)!, member => !member.Key.StartsWith(PositionMember.PrivatePrefix));
        Assert.Equal(new("position", new FileInfo(path).Length), visible);

        File.AppendAllText(path, "more\n", encoding);

        await ExpectAsync("more");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Warns_about_a_last_line_without_a_line_feed()
    {
        var log = new FirstMessageLogger();
        context = context with { Logger = log };
        File.WriteAllText(path, "a\nb");

        var reading = ExpectAsync("a", "b");

        Assert.Contains("at byte 2, waits for a line feed", await log.Message.Task.WaitAsync(source.Timeout));
        File.AppendAllText(path, "\n");
        await reading;
    }

    [Fact]
    public async Task Reads_a_code_page()
    {
        settings["file.encoding"] = "windows-1252";
        File.WriteAllBytes(path, [0x80, 0xE9, 10]);

        await ExpectAsync("€é");
    }

    [Fact]
    public async Task Waits_for_the_file_and_for_the_end_of_a_line()
    {
        var reading = ExpectAsync("a");
        File.WriteAllText(path, "a\nb\r");
        await reading;
        File.AppendAllBytes(path, [10, 0xC3]);
        await ExpectAsync("b");
        File.AppendAllBytes(path, [0xA9, 10]);
        await ExpectAsync("é");
    }

    [Fact]
    public async Task Finishes_a_renamed_file_before_its_successor()
    {
        File.WriteAllText(path, "a\n");
        await ExpectAsync("a");
        File.Move(path, path + ".1");
        File.WriteAllText(path, "");
        File.AppendAllText(path + ".1", "late\nend");
        await ExpectAsync("late");

        File.WriteAllText(path, "equal len\n");

        await ExpectAsync("end", "equal len");
    }

    [Theory]
    [InlineData("x", false, false)]
    [InlineData("new,and longer", false, false)]
    [InlineData("x", true, false)]
    [InlineData("much longer", true, false)]
    [InlineData("new,and longer", true, true)]
    [Trait("Category", "Slow")]
    public async Task Reads_a_rewritten_file_from_the_start(string lines, bool isStopped, bool hasFingerprint)
    {
        settings["file.fingerprint"] = $"{hasFingerprint}";
        File.WriteAllText(path, "old\n");
        await ExpectAsync("old");
        await source.CommitAsync();
        await (isStopped ? source.StopAsync() : Task.CompletedTask);

        File.WriteAllText(path, lines.Replace(',', '\n') + "\n");

        await ExpectAsync(lines.Split(','));
        await source.CommitAsync();
        await source.StopAsync();
        File.AppendAllText(path, "next\n");
        await ExpectAsync("next");
    }

    [Fact]
    public async Task Reads_the_files_that_were_rotated_while_it_was_stopped()
    {
        File.WriteAllText(path, "old\n");
        await ExpectAsync("old");
        await source.CommitAsync();
        await source.StopAsync();
        foreach (var (age, text) in new[] { (3, "ancient\n"), (2, "old\nunread\n"), (1, "between\n") })
        {
            File.WriteAllText($"{path}.{age}", text);
            File.SetLastWriteTimeUtc($"{path}.{age}", DateTime.UtcNow.AddDays(-age));
        }

        File.WriteAllText(path, "new\nand longer\n");
        await ExpectAsync("unread");
        await source.CommitAsync();
        await source.StopAsync();
        await ExpectAsync("between", "new", "and longer");
    }

    [Fact]
    public async Task Reads_the_rest_of_a_file_that_was_copied_and_truncated()
    {
        File.WriteAllText(path, "old\nun");
        await ExpectAsync("old");
        File.WriteAllText(Path.ChangeExtension(path, "2024-05-06.txt"), "old\nunread\n");
        File.WriteAllText(path, "new\n");
        await ExpectAsync("unread", "new");
    }

    [Fact]
    public async Task A_bare_position_and_the_start_of_an_empty_file_both_survive_a_rotation()
    {
        File.WriteAllText(path, "old\n");
        source.SetOffset(new(Partition, new Dictionary<string, object?> { ["position"] = 4 }));
        await source.ReadBatchAsync();
        File.Copy(path, path + ".2");
        File.WriteAllText(path, "");
        await source.ReadBatchAsync();
        await source.CommitAsync();
        await source.StopAsync();

        File.WriteAllText(path + ".1", "between\n");
        File.WriteAllText(path, "new\n");
        await ExpectAsync("between", "new");
    }

    [Theory]
    [InlineData("""{"position":4,"__actorbroker.fingerprint":17148296}""")]
    [InlineData("""{"position":0,"__actorbroker.previous.position":4,"__actorbroker.previous.fingerprint":17148296}""")]
    public async Task The_offsets_of_0_6_0_find_their_rotated_file(string stored)
    {
        File.WriteAllText(path + ".2", "old\n");
        File.WriteAllText(path + ".1", "between\n");
        File.WriteAllText(path, "new\n");
        var offset = JsonNode.Parse(stored)!.AsObject().ToDictionary(one => one.Key, object? (one) => (long)one.Value!);
        source.SetOffset(new(Partition, offset));

        await ExpectAsync("between", "new");
    }

    [Fact]
    public async Task A_Java_position_in_characters_repeats_whole_lines_and_leaves_no_gap()
    {
        const string Read = "über\nzwölf\n";
        File.WriteAllText(path, Read + "new\n");
        source.SetOffset(new(Partition, new Dictionary<string, object?> { ["position"] = Read.Length }));

        await ExpectAsync("zwölf", "new");
    }

    [Fact]
    public async Task Batches_and_lines_are_bounded()
    {
        (settings["batch.size"], context) = ("2", context with { BufferLimitBytes = 1 << 20 });
        File.WriteAllText(path, $"{new string('a', 100_000)}\nb\nc\n{new string('d', 300_000)}");

        await ExpectAsync(new string('a', 100_000), "b");
        await ExpectAsync("c");

        Assert.Contains("byte 100005", (await Assert.ThrowsAsync<InvalidDataException>(source.ReadBatchAsync)).Message);
    }

    [Theory]
    [InlineData("file", null)]
    [InlineData("file", ".")]
    [InlineData("file", "outside")]
    [InlineData("topic", "a,b")]
    [InlineData("file.encoding", "klingon")]
    public async Task Rejects_an_invalid_setting(string name, string? value)
    {
        settings[name] = value;
        context = context with { PathResolver = file => file == "outside" ? throw new UnauthorizedAccessException() : file };

        var error = await Assert.ThrowsAsync<PluginSettingsException>(() => CreateSource().ValidateAsync(default));

        Assert.Equal(name, error.Errors[0].Setting);
    }

    [Fact]
    public async Task Sink_tasks_share_a_file_and_follow_its_rotation()
    {
        await using SinkHarness first = CreateSink(), second = CreateSink();
        await Task.WhenAll(new[] { first, second }.Select(sink => Task.Run(async () =>
        {
            for (var i = 0; i < 200; i++)
            {
                await sink.WriteAsync(new ConnectRecord { Topic = "t", Value = "é" });
            }
        })));
        File.Move(path, path + ".1");

        await first.WriteAsync(new ConnectRecord { Topic = "t" });
        await first.CommitAsync();

        Assert.Equal(Enumerable.Repeat("é", 400), File.ReadAllLines(path + ".1"));
        Assert.Equal("null\n", File.ReadAllText(path));

        SinkHarness CreateSink() => new(() => PluginHarness.Create<FileStreamSink>(new() { ["file"] = path }));
    }

    private FileStreamSource CreateSource() => PluginHarness.Create<FileStreamSource>(settings, context);

    private async Task ExpectAsync(params string[] lines) =>
        Assert.Equal(lines, (await source.ReadAsync(lines.Length)).Select(static record => (string?)record.Value.Value));

    private sealed class FirstMessageLogger : ILogger
    {
        public TaskCompletionSource<string> Message { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Message.TrySetResult(formatter(state, exception));
    }
}
