using System.Buffers.Text;

namespace ActorBroker.Model.Tests;

public sealed class TopicIdTests
{
    [Theory]
    [InlineData("my.production.cluster1")]
    [InlineData("AAAAAAAAAAAAAAAAAAAA!Q")]
    [InlineData("AAAAAAAAAAAAAAAAAAAA  ")]
    public void Text_that_is_not_base64_is_rejected_without_an_exception(string text) => Assert.False(TopicId.TryParse(text, out _));

    [Fact]
    public void The_metadata_log_has_Kafkas_id() => Assert.Equal("AAAAAAAAAAAAAAAAAAAAAQ", TopicId.ClusterMetadata.ToString());

    [Fact]
    public void The_text_is_the_id_in_base64_for_urls()
    {
        foreach (var id in Enumerable.Range(0, 200).Select(static _ => TopicId.NewRandom()).Append(TopicId.Zero).Append(new TopicId(new Guid("ffffffff-ffff-ffff-ffff-ffffffffffff"))))
        {
            Assert.Equal(Base64Url.EncodeToString(id.Value.ToByteArray(bigEndian: true)), id.ToString());
            Assert.True(TopicId.TryParse(id.ToString(), out var read));
            Assert.Equal(id, read);
        }
    }
}
