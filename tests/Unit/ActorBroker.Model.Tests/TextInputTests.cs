using System.Text;
using ActorBroker.Model.Text;
using ActorBroker.Platform;

namespace ActorBroker.Model.Tests;

public sealed class TextInputTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("text");

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", false)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    [InlineData("latin1", false)]
    public async Task Files_and_streams_read_the_same_in_every_encoding(string encoding, bool hasMark)
    {
        var bytes = Encoding.GetEncoding(encoding).GetBytes((hasMark ? "\uFEFF" : "") + "malmö\r\n\nb\rc");
        var reader = new InputLineReader(new OneByteStream(bytes), 10, "");
        var lines = new List<string>();
        while (await reader.ReadLineAsync(default) is { } line)
        {
            lines.Add(TextInput.Decode(line));
        }

        Assert.Equal(["malmö", "", "b", "c"], lines);
        Assert.Equal("malmö\n\nb\nc", TextInput.ReadText(Write(bytes)));
    }

    [Fact]
    public void A_latin1_line_does_not_change_the_utf8_lines() =>
        Assert.Equal("é\né", TextInput.ReadText(Write([0xE9, .. "\né"u8])));

    [Fact]
    public void A_binary_file_is_rejected_as_text_and_unchanged_as_a_key_store()
    {
        byte[] bytes = [0x30, 0x82, 13, 10, 0, 0xFF];

        Assert.Contains("line 2", Assert.Throws<IOException>(() => TextInput.ReadText(Write(bytes))).Message);
        Assert.Equal(bytes, TextInput.ReadPemOrBinary(Write(bytes)));
    }

    [Fact]
    public async Task Files_and_lines_above_their_limits_are_rejected()
    {
        var file = Write(new byte[TextInput.MaxSettingsBytes + 1]);
        var reader = new InputLineReader(new MemoryStream("abc\nabcd"u8.ToArray()), 3, "");

        Assert.Contains("limit of 1 MiB", Assert.Throws<IOException>(() => TextInput.ReadText(file)).Message);
        Assert.NotNull(await reader.ReadLineAsync(default));
        Assert.StartsWith("line 2 ", (await Assert.ThrowsAsync<IOException>(async () => await reader.ReadLineAsync(default))).Message);
    }

    private string Write(byte[] bytes)
    {
        var file = Path.Combine(directory.FullName, "input");
        File.WriteAllBytes(file, bytes);
        return file;
    }

    private sealed class OneByteStream(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..1], cancellationToken);
    }
}
