// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "bucket/s3_hosts.h"
#include "bucket/s3_replies.h"

namespace gantry::bucket {
namespace {

TEST(S3Hosts, ChinaHasItsOwnDomain) {
  EXPECT_EQ(aws_endpoint("s3", "eu-west-1"), "https://s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(aws_endpoint("s3", "cn-north-1"), "https://s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(aws_endpoint("sts", "cn-northwest-1"), "https://sts.cn-northwest-1.amazonaws.com.cn");
}

bool redirects(std::string_view endpoint, std::string_view bucket, std::string_view location) {
  const auto target = url::parse(location);
  return target && may_redirect(url::parse(endpoint).value(), bucket, *target);
}

TEST(S3Hosts, ARedirectKeepsTlsAndTheService) {
  const std::string aws = aws_endpoint("s3", "us-east-1");
  for (const char* to : {"https://mq.s3-us-west-2.amazonaws.com",
                         "https://s3.eu-west-1.amazonaws.com:443", "https://mq.s3.amazonaws.com"}) {
    EXPECT_TRUE(redirects(aws, "mq", to)) << to;
    EXPECT_FALSE(redirects("https://store.test", "mq", to)) << to;
  }
  for (const char* to :
       {"http://s3.us-east-1.amazonaws.com", "https://other.s3.amazonaws.com",
        "https://s3-a-b.s3.amazonaws.com", "https://s3.cn-north-1.amazonaws.com.cn",
        "https://s3-a.us-east-1.elb.amazonaws.com", "https://s3.amazonaws.com@other.test",
        "https://s3.a-b#.amazonaws.com", ""}) {
    EXPECT_FALSE(redirects(aws, "mq", to)) << to;
  }
  EXPECT_TRUE(redirects("http://store.test", "mq", "https://mq.store.test"));
  EXPECT_FALSE(redirects("http://store.test", "mq", "http://store.test:81"));
}

// The bytes 2 to 4.
std::string range_in(int status, std::string body, Headers headers) {
  HttpResponse response{status, std::move(body), std::move(headers)};
  const auto cut = cut_to_range(response, 2, 3);
  return cut ? response.body : cut.error().code == ErrorCode::kCorrupt ? "corrupt" : "again";
}

TEST(S3Replies, OnlyAShortObjectIsCorrupt) {
  EXPECT_EQ(range_in(200, "234", {{"content-range", "bytes 2-4/9"}}), "234");
  EXPECT_EQ(range_in(200, "234", {}), "234");
  EXPECT_EQ(range_in(200, "012345678", {}), "234");
  EXPECT_EQ(range_in(206, "12345", {{"content-range", "bytes 1-5/*"}}), "234");
  EXPECT_EQ(range_in(206, "2", {{"content-range", "bytes 2-2/9"}}), "2");
  EXPECT_EQ(range_in(206, "345", {{"content-range", "bytes 3-5/9"}}), "again");
  EXPECT_EQ(range_in(200, "<html></html>", {{"content-length", "13"}}), "again");
  EXPECT_EQ(range_in(200, "", {{"content-length", "0"}}), "again");
  EXPECT_EQ(range_in(206, "23", {{"content-range", "bytes 2-3/4"}}), "corrupt");
  EXPECT_EQ(range_in(200, "0123", {{"content-length", "4"}}), "corrupt");
}

std::string listing_with(const std::string& elements) {
  return "<?xml version='1.0'?><ListBucketResult xmlns='x'>" + elements +
         "<Contents><Size>7</Size><Key>a&amp;&#x2B;&#228;%21</Key></Contents></ListBucketResult>";
}

TEST(S3Replies, EveryTruncationOfAListingIsRefused) {
  const std::string whole = listing_with("<IsTruncated>false</IsTruncated>");
  const ListingPage page = parse_listing(whole).value();
  EXPECT_EQ(page.objects.at(0).name, "a&+ä%21");
  EXPECT_EQ(page.objects.at(0).bytes, 7);
  EXPECT_EQ(page.next, "");
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(parse_listing(whole.substr(0, size))) << size;
  EXPECT_FALSE(parse_listing(listing_with("<KeyCount>2</KeyCount>")));
  EXPECT_FALSE(parse_listing("<Error><Code>InternalError</Code></Error>"));
}

TEST(S3Replies, AListingContinuesInEachDialect) {
  const auto next = [](const char* elements) {
    return parse_listing(listing_with(elements)).value().next;
  };
  EXPECT_EQ(next("<NextContinuationToken>t=</NextContinuationToken>"), "continuation-token=t%3D");
  EXPECT_EQ(next("<IsTruncated> True </IsTruncated>"), "start-after=a%26%2B%C3%A4%2521");
  EXPECT_EQ(next("<IsTruncated>true</IsTruncated><Marker/><EncodingType>url</EncodingType>"),
            "marker=a%26%20%C3%A4%21");
}

}  // namespace
}  // namespace gantry::bucket
