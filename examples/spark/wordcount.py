"""Prints the ten most frequent words in a text. This is an ordinary Spark application with nothing specific to Evenkeel."""

import sys

from pyspark.sql import SparkSession
from pyspark.sql import functions as f

spark = SparkSession.builder.appName("wordcount").getOrCreate()
words = spark.read.text(sys.argv[1]).select(f.explode(f.split("value", r"\W+")).alias("word")).where("word != ''")
for word, count in words.groupBy("word").count().orderBy(f.desc("count"), "word").take(10):
    print(f"{count:5} {word}")
spark.stop()
