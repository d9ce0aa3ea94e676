using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class SchemaErrorTests
{
    [Theory]
    [InlineData("{'name':'a','type':'Money'}", "$.fields[0].type: the type 'Money' is not defined")]
    [InlineData("{'name':'a','type':[null,'int']}", "write the null type as \"null\"")]
    [InlineData("{'name':'a','type':['int',['long']]}", "another union")]
    [InlineData("{'name':'a','type':['int',{'type':'int','logicalType':'date'}]}", "contains int twice")]
    [InlineData("{'name':'a','type':'int'},{'name':'a','type':'int'}", "'a' is defined twice")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'R','size':1}}", "'R' is defined twice")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E','symbols':[],'default':'A'}}", "one of the enum's symbols")]
    [InlineData("{'name':'a',\n'type' 'int'}", "line 2, column 8")]
    public void Invalid_Avro_is_explained(string fields, string reason) => Rejects(reason, () => Avro(fields));

    [Theory]
    [InlineData("{'name':'a-b','type':'int'}", "'a-b' in record R is not a valid name")]
    [InlineData("{'name':'a','type':'string','default':null}", "R.a is not a valid string")]
    [InlineData("{'name':'a','type':['null','int'],'default':1.0}", "not a valid null or int")]
    [InlineData("{'name':'a','type':'R','default':{}}", "not a valid record R")]
    [InlineData("{'name':'a','type':{'type':['int']}}", "remove the object")]
    public void Stored_Avro_may_have_mistakes_that_new_Avro_may_not(string fields, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(Avro(fields).ValidateStrictly).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("", "JSON error")]
    [InlineData("{} {}", "JSON error")]
    [InlineData("{'required':true}", "$.required: expected an array of strings")]
    [InlineData("{'type':'integer','minLength':-1}", "non-negative integer")]
    [InlineData("{'multipleOf':0}", "positive")]
    [InlineData("{'maximum':1e999999999}", "exponent")]
    [InlineData("{'oneOf':[null]}", "array of schemas")]
    [InlineData("{'dependencies':{'a':{'$ref':'#'}}}", "cycle")]
    public void Invalid_Json_is_explained(string text, string reason) => Rejects(reason, () => Json(text));

    [Theory]
    [InlineData("{'title':1}", "$.title")]
    [InlineData("{'pattern':'('}", "$.pattern: expected a regular expression")]
    [InlineData("{'pattern':'(((|[)]){999}){999}){999}'}", "repetitions")]
    [InlineData("{'definitions':{'unused':{'$ref':'other.json'}}}", "never downloaded")]
    public void Stored_Json_may_have_mistakes_that_new_Json_may_not(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(Json(text).ValidateStrictly).Message, StringComparison.Ordinal);

    [Fact]
    public void A_union_violation_names_the_cause_within_the_branch()
    {
        static AvroSchema With(string fields) => Avro($"{{'name':'a','type':['null',{{'type':'record','name':'A','fields':[{fields}]}}]}}");

        var violation = Assert.Single(With("{'name':'zip','type':'int'}").CheckCanRead(With(""), lenient: false));

        Assert.Equal(("MISSING_UNION_BRANCH", "/fields/0/type/1"), (violation.Type, violation.Path));
        Assert.Matches("^Field 'a': .* At /fields/0/type/1/fields/0: The field 'zip'", violation.Description);
        Assert.Matches("^Give 'zip' a default in the new schema", violation.ForDirection(readerIsNew: true).Remedy);
        Assert.Matches("^Give 'zip' a default in the old schema", violation.ForDirection(readerIsNew: false).Remedy);
    }

    [Fact]
    public void A_change_in_a_referenced_branch_is_found_and_explained()
    {
        static JsonValueSchema With(string properties) => JsonValueSchema.Parse(
            Source("{'oneOf':[{'type':'null'},{'$ref':'a.json'}]}", ("a.json", $"{{'properties':{{{properties}}}}}")));

        var violation = Assert.Single(With("'zip':{'type':'string'}").CheckCanRead(With(""), lenient: false));

        Assert.Contains("#/oneOf/1/properties/zip", violation.Description, StringComparison.Ordinal);
        Assert.Contains("LENIENT", violation.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_format_is_incompatible() =>
        Assert.Equal("SCHEMA_TYPE_CHANGED", Assert.Single(Json("{}").CheckCanRead(Avro(""), lenient: true)).Type);

    private static AvroSchema Avro(string fields) => AvroSchema.Parse(Source($"{{'type':'record','name':'R','fields':[{fields}]}}"));

    private static JsonValueSchema Json(string text) => JsonValueSchema.Parse(Source(text));
}
