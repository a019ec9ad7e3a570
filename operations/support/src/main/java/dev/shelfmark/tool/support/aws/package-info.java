/** The command's login to AWS, which serves both a bucket in S3 and a store in DynamoDB. */
@NullMarked
package dev.shelfmark.tool.support.aws;

import org.jspecify.annotations.NullMarked;
